"""The S3 adapter, driven by boto3, the AWS command line and raw sockets."""

from __future__ import annotations

import re
from collections.abc import Iterator
from hashlib import sha256
from io import BytesIO
from random import Random
from time import time
from typing import Any
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from starlette.requests import Request as ServerRequest

from lessons.storage.object_store import ObjectError
from lessons.storage.object_store.serve.signature import authenticate
from tests.serving import (
    DEADLINE,
    MAX_OUTAGE,
    PASSWORD,
    Served,
    exposed,
    read_to_end,
    serving,
)

boto3 = pytest.importorskip("boto3")
botocore = pytest.importorskip("botocore")


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("object_store", tmp_path_factory.mktemp("s3")) as served:
        yield served


def open_client(served: Served, key: str = "lessons", secret: str = "lessons") -> Any:
    return boto3.client(
        "s3",
        region_name="local",
        endpoint_url=served.url,
        aws_access_key_id=key,
        aws_secret_access_key=secret,
        config=botocore.config.Config(proxies={}, read_timeout=DEADLINE),
    )


@pytest.fixture(scope="module")
def s3(served: Served) -> Any:
    return open_client(served)


@pytest.fixture
def bucket(s3: Any, request: pytest.FixtureRequest) -> str:
    name = sha256(request.node.name.encode()).hexdigest()[:12]
    s3.create_bucket(Bucket=name)
    return name


def error_of(operation: Any, **arguments: Any) -> str:
    with pytest.raises(botocore.exceptions.ClientError) as raised:
        operation(**arguments)
    return str(raised.value.response["Error"]["Code"])


def read(s3: Any, bucket: str, key: str, **options: Any) -> bytes:
    return bytes(s3.get_object(Bucket=bucket, Key=key, **options)["Body"].read())


def fetch(
    url: str, method: str = "GET", body: bytes | None = None, **headers: str
) -> bytes:
    """Return the body of a response, even if it is an error."""
    opener = build_opener(ProxyHandler({}))
    try:
        return bytes(opener.open(Request(url, body, headers, method=method)).read())
    except HTTPError as error:
        return error.read()


def signed_head(served: Served, line: str, body: bytes, length: int) -> bytes:
    """Return the request line and the headers that botocore signs for a body."""
    method, path = line.split()
    request = botocore.awsrequest.AWSRequest(method, served.url + path, data=body)
    credentials = botocore.credentials.Credentials("lessons", "lessons")
    botocore.auth.S3SigV4Auth(credentials, "s3", "local").add_auth(request)
    headers = {"Host": f"127.0.0.1:{served.port}", "Content-Length": length}
    lines = [
        f"{name}: {value}" for name, value in {**headers, **request.headers}.items()
    ]
    return "\r\n".join([f"{line} HTTP/1.1", *lines, "", ""]).encode()


def test_objects(s3: Any, bucket: str) -> None:
    key = "a b+c/../é%20?&<"
    target = {"Bucket": bucket, "Key": key}
    attributes = {"ContentType": "text/plain", "Metadata": {"author": "Alice  B"}}
    etag = s3.put_object(**target, **attributes, Body=b"0123456789")["ETag"]
    assert etag == '"781e5e245d69b566979b86e28d23f2c7"'
    ranged = s3.get_object(**target, Range="bytes=2-4")
    assert (ranged["Body"].read(), ranged["ContentRange"]) == (b"234", "bytes 2-4/10")
    assert error_of(s3.get_object, **target, Range="bytes=10-") == "InvalidRange"
    assert error_of(s3.get_object, **target, IfNoneMatch=etag) == "304"
    assert error_of(s3.put_object, **target, IfNoneMatch="*") == "PreconditionFailed"
    s3.put_object_tagging(**target, Tagging={"TagSet": [{"Key": "k", "Value": "<v>"}]})

    copy = {"Bucket": bucket, "Key": "copy"}
    s3.copy_object(**copy, CopySource=target)
    head = s3.head_object(**copy)
    assert {name: head[name] for name in attributes} == attributes
    assert s3.get_object_tagging(**copy)["TagSet"] == [{"Key": "k", "Value": "<v>"}]
    assert read(s3, bucket, "copy") == b"0123456789"

    assert bucket in [each["Name"] for each in s3.list_buckets()["Buckets"]]
    assert error_of(s3.delete_bucket, Bucket=bucket) == "BucketNotEmpty"
    s3.delete_objects(
        Bucket=bucket, Delete={"Objects": [{"Key": key}, {"Key": "copy"}]}
    )
    assert error_of(s3.get_object, **target) == "NoSuchKey"
    s3.delete_bucket(Bucket=bucket)
    assert error_of(s3.head_bucket, Bucket=bucket) == "404"


@pytest.mark.parametrize("operation", ["list_objects", "list_objects_v2"])
def test_listings_are_paged(s3: Any, bucket: str, operation: str) -> None:
    for key in ("a/1", "a/2", "b +\x01%41", "c/1", "d"):
        s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
    pages = s3.get_paginator(operation).paginate(
        Bucket=bucket, Delimiter="/", PaginationConfig={"PageSize": 1}
    )
    listing = pages.build_full_result()
    sizes = [(each["Key"], each["Size"]) for each in listing["Contents"]]
    assert sizes == [("b +\x01%41", 7), ("d", 1)]
    assert listing["CommonPrefixes"] == [{"Prefix": "a/"}, {"Prefix": "c/"}]


def test_a_resumed_download_never_joins_two_objects(s3: Any, bucket: str) -> None:
    target = {"Bucket": bucket, "Key": "a"}
    old, new = (s3.put_object(**target, Body=x)["ETag"] for x in ("abcdef", "UVWXYZ"))
    url = s3.generate_presigned_url("get_object", target)
    assert fetch(url, **{"Range": "bytes=3-", "If-Range": new}) == b"XYZ"
    assert fetch(url, **{"Range": "bytes=3-", "If-Range": old}) == b"UVWXYZ"
    assert fetch(url, **{"Range": "bytes=9-", "If-Range": old}) == b"UVWXYZ"


def test_an_unmodified_object_is_not_sent_again(s3: Any, bucket: str) -> None:
    target = {"Bucket": bucket, "Key": "a"}
    s3.put_object(**target, Body=b"x")
    since = {"IfModifiedSince": s3.head_object(**target)["LastModified"]}
    for operation in (s3.get_object, s3.head_object):
        assert error_of(operation, **target, **since) == "304"
    assert read(s3, bucket, "a", **since, IfNoneMatch='"other"') == b"x"
    assert read(s3, bucket, "a", IfModifiedSince="2001-01-01") == b"x"


def test_requests_for_the_default_behaviour_succeed(
    served: Served, bucket: str
) -> None:
    def add_version(request: Any, **_: object) -> None:
        request.headers["x-amz-api-version"] = "2006-03-01"

    s3 = open_client(served)
    s3.meta.events.register("before-sign.s3", add_version)
    s3.put_object(Bucket=bucket, Key="a", Body=b"x", ACL="private")
    assert read(s3, bucket, "a") == b"x"
    assert s3.get_bucket_location(Bucket=bucket)["LocationConstraint"] is None
    assert error_of(s3.get_bucket_location, Bucket="absent") == "NoSuchBucket"


def test_a_chunked_upload_is_verified_by_its_trailer(
    served: Served, s3: Any, bucket: str
) -> None:
    url = f"{served.url}/{bucket}/a"
    headers = {
        "content-encoding": "aws-chunked",
        "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
        "x-amz-decoded-content-length": "9",
        "x-amz-trailer": "x-amz-checksum-crc64nvme",
    }
    request = botocore.awsrequest.AWSRequest("PUT", url, headers)
    credentials = botocore.credentials.Credentials("lessons", "lessons")
    botocore.auth.SigV4Auth(credentials, "s3", "local").add_auth(request)
    # This is the checksum that pyarrow sends for these nine bytes.
    trailer = b"0\r\nx-amz-checksum-crc64nvme:rosUhgp5mIg=\r\n\r\n"
    body = b"4\r\n1234\r\n5\r\n56789\r\n" + trailer
    assert fetch(url, "PUT", body, **request.headers) == b""
    for wrong, code in [
        (body.replace(b"12", b"21"), b"BadDigest"),
        (body.removesuffix(trailer), b"IncompleteBody"),
        (body.replace(b"crc64nvme", b"other"), b"NotImplemented"),
    ]:
        assert code in fetch(url, "PUT", wrong, **request.headers)
    assert read(s3, bucket, "a") == b"123456789"


def test_versions(s3: Any, bucket: str) -> None:
    s3.put_bucket_versioning(
        Bucket=bucket, VersioningConfiguration={"Status": "Enabled"}
    )
    assert s3.get_bucket_versioning(Bucket=bucket)["Status"] == "Enabled"
    target = {"Bucket": bucket, "Key": "draft"}
    old, new = (s3.put_object(**target, Body=body)["VersionId"] for body in ("1", "2"))
    marker = s3.delete_object(**target)
    assert marker["DeleteMarker"] and error_of(s3.get_object, **target) == "NoSuchKey"
    pages = s3.get_paginator("list_object_versions").paginate(
        Bucket=bucket, PaginationConfig={"PageSize": 1}
    )
    listing = pages.build_full_result()
    assert [each["VersionId"] for each in listing["Versions"]] == [new, old]
    assert [each["IsLatest"] for each in listing["DeleteMarkers"]] == [True]
    assert read(s3, bucket, "draft", VersionId=old) == b"1"
    s3.delete_object(**target, VersionId=marker["VersionId"])
    assert read(s3, bucket, "draft") == b"2"


@pytest.mark.long
def test_a_multipart_upload_of_50_mb(s3: Any, bucket: str) -> None:
    data = Random(1).randbytes(50_000_000)
    s3.upload_fileobj(BytesIO(data), bucket, "large")
    assert s3.head_object(Bucket=bucket, Key="large")["ETag"].endswith('-6"')
    assert sha256(read(s3, bucket, "large")).digest() == sha256(data).digest()
    across_parts = read(s3, bucket, "large", Range="bytes=7000000-9999999")
    assert sha256(across_parts).digest() == sha256(data[7_000_000:10_000_000]).digest()

    # A download must fail rather than continue with the bytes of another object.
    download = s3.get_object(Bucket=bucket, Key="large")["Body"]
    s3.put_object(Bucket=bucket, Key="large", Body=b"replaced")
    with pytest.raises(botocore.exceptions.BotoCoreError):
        download.read()


def test_parts_can_be_copied_listed_and_discarded(s3: Any, bucket: str) -> None:
    s3.put_object(Bucket=bucket, Key="source", Body=b"0123456789")
    target = {"Bucket": bucket, "Key": "joined"}
    kept, discarded = (
        target | {"UploadId": s3.create_multipart_upload(**target)["UploadId"]}
        for _ in range(2)
    )
    s3.abort_multipart_upload(**discarded)
    (upload,) = s3.list_multipart_uploads(Bucket=bucket)["Uploads"]
    assert upload["UploadId"] == kept["UploadId"]
    part = kept | {"PartNumber": 1, "CopySource": f"{bucket}/source"}
    stale = error_of(s3.upload_part_copy, **part, CopySourceIfMatch='"other"')
    assert stale == "PreconditionFailed"
    s3.upload_part_copy(**part, CopySourceRange="bytes=3-5")
    parts = s3.list_parts(**kept)["Parts"]
    s3.complete_multipart_upload(**kept, MultipartUpload={"Parts": parts})
    assert read(s3, bucket, "joined") == b"345"


def test_a_presigned_url_permits_only_its_own_request(s3: Any, bucket: str) -> None:
    target = {"Bucket": bucket, "Key": "shared file"}
    put = s3.generate_presigned_url("put_object", target)
    get = s3.generate_presigned_url("get_object", target)
    assert fetch(put, "PUT", b"hello") == b""
    for url, method in [
        (get, "DELETE"),
        (get.replace("shared", "secret"), "GET"),
        (get.replace("Expires=3600", "Expires=7200"), "GET"),
    ]:
        assert b"SignatureDoesNotMatch" in fetch(url, method)
    as_copy = fetch(put, "PUT", b"", **{"x-amz-copy-source": f"{bucket}/secret"})
    assert b"must be signed" in as_copy
    expired = s3.generate_presigned_url("get_object", target, ExpiresIn=-1)
    assert b"has expired" in fetch(expired)
    assert b"AccessDenied" in fetch(get.partition("?")[0])
    assert fetch(get) == b"hello"


def test_wrong_credentials_are_refused(served: Served) -> None:
    guess = open_client(served, secret="guess")
    assert error_of(guess.list_buckets) == "SignatureDoesNotMatch"
    assert error_of(open_client(served, key="eve").list_buckets) == "InvalidAccessKeyId"


def test_an_exposed_adapter_requires_the_password(served: Served) -> None:
    with exposed(served) as public:
        assert error_of(open_client(public).list_buckets) == "SignatureDoesNotMatch"
        assert b"AccessDenied" in fetch(public.url)
        public.require("aws")
        assert "make_bucket: photos" in public.shell("\n".join(public.usage))


def test_the_signature_depends_on_the_secret_and_the_time(served: Served) -> None:
    _, *lines = signed_head(served, "GET /", b"", 0).strip().splitlines()
    headers = [line.split(b": ") for line in lines]
    scope = {"type": "http", "method": "GET", "raw_path": b"/", "query_string": b""}
    scope["headers"] = [(name.lower(), value) for name, value in headers]
    authenticate(ServerRequest(scope), "lessons", time())
    with pytest.raises(ObjectError, match="SignatureDoesNotMatch"):
        authenticate(ServerRequest(scope), PASSWORD, time())
    with pytest.raises(ObjectError, match="RequestTimeTooSkewed"):
        authenticate(ServerRequest(scope), "lessons", time() + 3600)


def test_unsupported_features_change_nothing(s3: Any, bucket: str) -> None:
    target = {"Bucket": bucket, "Key": "kept"}
    s3.put_object(**target, Body=b"original")
    for operation, options in [
        (s3.put_object_acl, {"ACL": "public-read"}),
        (s3.put_object, {"ACL": "public-read"}),
        (s3.put_object, {"ServerSideEncryption": "AES256"}),
        (s3.put_object, {"ContentEncoding": "gzip"}),
        (s3.delete_object_tagging, {}),
    ]:
        assert error_of(operation, **target, **options) == "NotImplemented"
    assert read(s3, bucket, "kept") == b"original"


def test_bad_requests_harm_nobody(served: Served, s3: Any, bucket: str) -> None:
    def code_of(line: str, signed: bytes, sent: bytes, extra: bytes = b"") -> bytes:
        head = signed_head(served, line, signed, len(sent))
        response = served.exchange(head[:-2] + extra + b"\r\n" + sent)
        return re.findall(rb"<Code>(\w+)<", response)[0]

    put = f"PUT /{bucket}/key"
    delete = f"POST /{bucket}?delete"
    bomb = b'<!DOCTYPE a [<!ENTITY b "c">]><a><Object><Key>&b;</Key></Object></a>'
    with served.socket() as stalled:
        stalled.sendall(signed_head(served, put, b"whole", 5) + b"who")
        assert code_of(put, b"signed", b"forged") == b"XAmzContentSHA256Mismatch"
        assert code_of(put, b"x", b"x", b"Content-MD5: AAAA\r\n") == b"BadDigest"
        assert code_of(delete, b"<a>", b"<a>") == b"MalformedXML"
        assert code_of(delete, bomb, bomb) == b"MalformedXML"
        assert code_of(f"GET /{bucket}/%FF", b"", b"") == b"InvalidURI"
        assert code_of(f"GET /{bucket}?max-keys=x", b"", b"") == b"InvalidArgument"
        assert b"EntityTooLarge" in served.exchange(
            signed_head(served, put, b"", 10**12)
        )
        assert served.exchange(b"\x16\x03\x01\r\n\r\n").startswith(b"HTTP/1.1 400")
        assert b"<Code>RequestTimeout<" in read_to_end(stalled)
    assert s3.list_objects_v2(Bucket=bucket)["KeyCount"] == 0


def test_killing_the_leader_loses_no_object(
    served: Served, s3: Any, bucket: str
) -> None:
    def write(number: int) -> None:
        s3.put_object(Bucket=bucket, Key=str(number), Body=b"%d" % number)

    acknowledged, outage = served.crash_under_load(write)
    stored = {
        int(each["Key"])
        for each in s3.get_paginator("list_objects_v2")
        .paginate(Bucket=bucket)
        .search("Contents")
    }
    assert not [f"{n} is lost" for n in acknowledged - stored]
    assert not [f"{n} differs" for n in stored if read(s3, bucket, str(n)) != b"%d" % n]
    assert outage < MAX_OUTAGE


def test_the_commands_on_the_page(served: Served) -> None:
    output = served.run_page("aws", "curl")
    assert "d1 was killed" in output
    assert " 20 hello.txt\nHello, object store\n" in output
