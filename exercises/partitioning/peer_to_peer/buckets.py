"""Order the buckets by their distance from a target.

Write `bucket_order(own_id, target, bits)` for identifiers of up to 160 bits. Return a
list of all bucket indexes, from 0 to `bits - 1`, such that every identifier in a bucket
is closer to `target` than every identifier in the next bucket of the list.
The buckets are too large for you to list their identifiers.

For example, Ann is 0111 and the song is 1110. Her bucket 3 (1xxx) is at distances 0 to
7 from the song, bucket 0 (0110) at 8, bucket 1 (010x) at 10 to 11, and bucket 2 (00xx)
at 12 to 15. Therefore `bucket_order(0b0111, 0b1110, 4)` is `[3, 0, 1, 2]`.
"""

from collections.abc import Callable, Iterator
from random import Random

from lessons.classroom import expect_call

LEVEL = 1
MINUTES = 15
HINTS = [
    "The buckets' ranges of distances never overlap, so any one identifier in a "
    "bucket can stand for all of them.",
    "Flipping bit i of `own_id` gives an identifier in bucket i.",
]


def bucket_order(  # type: ignore[empty-body]
    own_id: int, target: int, bits: int
) -> list[int]: ...


def closest_first(own_id: int, target: int, bits: int) -> list[int]:
    def distance(index: int) -> int:
        # A bucket is a subtree, so any one of its identifiers can stand for it.
        member = own_id ^ (1 << index)
        return member ^ target

    return sorted(range(bits), key=distance)


def outwards(own_id: int, target: int, bits: int) -> list[int]:
    first = (own_id ^ target).bit_length() - 1
    return sorted(range(bits), key=lambda index: abs(index - first))


def then_ascending(own_id: int, target: int, bits: int) -> list[int]:
    first = (own_id ^ target).bit_length() - 1
    return sorted(range(bits), key=lambda index: index != first)


def subtracts(own_id: int, target: int, bits: int) -> list[int]:
    return sorted(range(bits), key=lambda index: abs((own_id ^ (1 << index)) - target))


def ignores_own_id(own_id: int, target: int, bits: int) -> list[int]:
    return closest_first(0, target, bits)


def four_bits(own_id: int, target: int, bits: int) -> list[int]:
    return closest_first(own_id, target, 4)


stub = bucket_order
solution = closest_first
BUGS = {
    "moves outwards from the target's bucket": outwards,
    "takes the target's bucket, and then counts up": then_ascending,
    "measures distance by subtraction": subtracts,
    "ignores its own identifier": ignores_own_id,
    "assumes four bits": four_bits,
}


def samples(
    attempt: Callable[[int, int, int], list[int]], rng: Random
) -> Iterator[Callable[[], None]]:
    def buckets_are_in_the_order_of_their_identifiers() -> None:
        own_id = rng.randrange(16)
        for target in range(16):
            others = [target ^ distance for distance in range(16)]
            others.remove(own_id)
            indexes = [(other ^ own_id).bit_length() - 1 for other in others]
            expected = list(dict.fromkeys(indexes))
            expect_call(attempt, own_id, target, 4, returns=expected)

    def identifiers_may_be_too_many_to_list() -> None:
        for bits in (6, 160):
            own_id = rng.getrandbits(bits)
            target = rng.getrandbits(bits)
            closer = [i for i in range(bits) if (own_id ^ target) >> i & 1]
            further = [i for i in range(bits) if i not in closer]
            expect_call(attempt, own_id, target, bits, returns=closer[::-1] + further)

    yield buckets_are_in_the_order_of_their_identifiers
    yield identifiers_may_be_too_many_to_list
