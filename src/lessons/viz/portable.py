"""Rewrite the book's SVG images for programs that are not browsers.

On a page, an image gets its light and dark colours from CSS functions, which most other
renderers paint black. We therefore apply its style sheet here, in the light theme, and
write the results as attributes. Only the CSS that our own images use is understood.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement, fromstring, tostring

from lessons.viz.html_helpers import escape

SVG = "http://www.w3.org/2000/svg"
SANS = "IBM Plex Sans,Helvetica,Arial,Liberation Sans,DejaVu Sans,sans-serif"
MONO = "IBM Plex Mono,Menlo,Consolas,Liberation Mono,DejaVu Sans Mono,monospace"
#: Properties that have no attribute, or that other renderers ignore.
BROWSER_ONLY = ("white-space", "font-size-adjust")


class _Rule(NamedTuple):
    """A CSS rule for the elements that have a tag, if one is given, and all classes."""

    classes: frozenset[str]
    tag: str
    properties: dict[str, str]


def portable(*images: str, title: str) -> str:
    """Return the images, one below the other on white, as one SVG without CSS."""
    sheet = Element("svg", {"xmlns": SVG, "xml:space": "preserve"})
    sheet.append(fromstring(f"<title>{escape(title)}</title>"))
    paper = SubElement(sheet, "rect", fill="#fff")
    widest = bottom = 0.0
    for image in map(fromstring, images):
        x, y, width, height = map(float, image.attrib["viewBox"].split())
        _inline_style(image)
        for name in ("viewBox", "width", "height", "style"):
            image.attrib.pop(name, None)
        image.tag = "g"
        image.set("transform", f"translate({-x:g} {bottom - y:g})")
        sheet.append(image)
        widest = max(widest, width)
        bottom += height
    for element in (sheet, paper):
        element.attrib.update(width=f"{widest:g}", height=f"{bottom:g}")
    sheet.set("viewBox", f"0 0 {widest:g} {bottom:g}")
    return tostring(sheet, encoding="unicode")


def _inline_style(image: Element) -> None:
    for element in image.iter():
        element.tag = element.tag.removeprefix(f"{{{SVG}}}")
    rules: list[_Rule] = []
    for style in image.findall("style"):
        rules += _parse(style.text or "")
        image.remove(style)
    rules.sort(key=lambda rule: len(rule.classes))  # The most specific rule wins.
    _apply(rules, image, {})
    image.set("font-family", SANS)


def _parse(css: str) -> Iterator[_Rule]:
    light = css.partition("@media")[0]
    for selectors, body in re.findall(r"([^{}]+)\{([^{}]*)\}", light):
        properties = dict(each.split(":", 1) for each in body.split(";") if each)
        if font := properties.pop("font", None):
            properties["font-size"] = font.split()[0]
        if "font-family" in properties:  # Only code departs from the image's font.
            properties["font-family"] = MONO
        for selector in selectors.replace(":root", "svg").split(","):
            # The only ancestor that a selector names is the image itself.
            tag, *classes = selector.split()[-1].split(".")
            yield _Rule(frozenset(classes), tag, properties)


def _apply(rules: list[_Rule], element: Element, inherited: Mapping[str, str]) -> None:
    classes = set(element.attrib.pop("class", "").split())
    properties = dict(inherited)
    for rule in rules:
        if rule.tag in ("", element.tag) and rule.classes <= classes:
            properties |= rule.properties
    variables = {k: v for k, v in properties.items() if k.startswith("--")}
    for name, value in properties.items():
        if name not in variables and name not in BROWSER_ONLY:
            element.set(name, _evaluate(value, variables))
    children = []
    for child in element:
        _apply(rules, child, variables)
        if child.attrib.pop("paint-order", None):  # SVG 1.1 paints a halo on top.
            halo = deepcopy(child)
            halo.set("fill", "none")
            children.append(halo)
            child.set("stroke", "none")
        children.append(child)
    element[:] = children


def _evaluate(value: str, variables: Mapping[str, str]) -> str:
    """Replace the calls of CSS functions by their results, from the inside out."""
    while call := re.search(r"([\w-]+)\(([^()]*)\)", value):
        match [call[1], *call[2].replace(",", " ").split()]:
            case ["var", name]:
                result = variables[name]
            case ["var", name, default]:
                result = variables.get(name, default)
            case ["light-dark", light, _]:
                result = light
            case ["calc", left, "*", right]:
                result = f"{_number(left) * _number(right)}%"
            case ["calc", left, "+", right]:
                result = f"{_number(left) + _number(right)}%"
            case ["color-mix", "in", "srgb", first, share, second]:
                result = _mix(first, second, _number(share) / 100)
            case _:
                raise ValueError(f"{call[0]} cannot be written as plain SVG")
        value = value.replace(call[0], result)
    return "none" if value == "transparent" else value.removesuffix("px")


def _number(text: str) -> float:
    return float(text.removesuffix("%"))


def _mix(first: str, second: str, share: float) -> str:
    pairs = zip(_channels(first), _channels(second), strict=True)
    return "#" + bytes(round(a * share + b * (1 - share)) for a, b in pairs).hex()


def _channels(colour: str) -> bytes:
    digits = colour.removeprefix("#")
    if len(digits) == 3:
        digits = "".join(2 * digit for digit in digits)
    return bytes.fromhex(digits)
