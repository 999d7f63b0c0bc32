"""The root secret from words or shares, and the keys that follow from it (sections 3 and 8)."""

import base64
import hmac
import re
import sys

import mnemonic

from basics import Failure, age_identity, attempt, blake3, decode, public_key, unseal

GROUP_ORDER = 2**252 + 27742317777372353535851937790883648493


def derive(root, salt, info):
    """HKDF-SHA256 (RFC 5869) with 32 bytes of output."""
    extracted = hmac.digest(salt, root, "sha256")
    return hmac.digest(extracted, f"holdfast v1 {info}".encode() + b"\1", "sha256")


def owns(root, charter):
    return public_key(derive(root, b"", "owner")) == charter["owner"]


def read_text(path):
    """Reads a small file, or standard input for -, as editors save it."""
    with open(sys.stdin.fileno() if path == "-" else path, "rb", closefd=path != "-") as file:
        data = file.read(1 << 16)
    return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")


def field(text, name):
    """Returns what follows "name:" up to an empty line or the next field; without one, all text."""
    match = re.search(rf"^[ \t]*{name}:(.*?)(?=\n\s*\n|\n\s*\w+:|\n\s*#|\Z)", text, re.M | re.S | re.I)
    return match[1] if match else text


def read_words(path):
    """Returns the root secret of a kit, or of a file with the words alone."""
    words = re.findall("[a-z]+", field(read_text(path), "phrase").lower())
    english = mnemonic.Mnemonic("english")
    if len(words) != 24:
        raise Failure(f"found {len(words)} words instead of 24; give the kit's text file, or type the words alone into a file")
    for number, word in enumerate(words, 1):
        if word not in english.wordlist:
            raise Failure(f"word {number} is not in the word list")
    if not english.check(" ".join(words)):
        raise Failure("a word is wrong or out of order")
    return bytes(english.to_entropy(words))


def read_share(path):
    """Returns the 64 bytes of seeds in a key file, or the 32 bytes of the share in a share code."""
    text = read_text(path)
    if "holdfast-guardian v1" in text:
        raw = base64.b64decode(field(text, "secret").strip() + "==")
        if blake3(b"holdfast v1 guardian key file\0" + raw[:64])[:6] != raw[64:]:
            raise Failure("the key file is damaged")
        return raw[:64]
    code = re.sub(r"[\s-]", "", field(text, "share")).upper().translate(str.maketrans("018", "OLB"))
    if not re.fullmatch("[A-Z2-7]{80}", code):
        raise Failure("neither a guardian's key file nor a share code of 80 characters")
    raw = base64.b32decode(code)
    if raw[0] != 1 or blake3(b"holdfast v1 share code\0" + raw[:44])[:6] != raw[44:]:
        raise Failure("the share code has a typing error")
    return raw[12:44]


def find_share(given, charter):
    """Returns (index, value) for a result of read_share, or None if it is not of this charter."""
    guardians = charter.get("guardians", [])
    if len(given) == 64:
        envelopes = [g["envelope"] for g in guardians if g["key"] == public_key(given[:32])]
        if not envelopes:
            return None
        given = decode(unseal(envelopes[0], [age_identity(given[32:])]))["share"]
    digest = blake3(b"holdfast v1 share\0" + charter["salt"] + given)
    for index, guardian in enumerate(guardians, 1):
        if guardian["share"] == digest:
            return index, int.from_bytes(given, "little")
    return None


def combine(points):
    """Returns the value at 0 of the polynomial through the points {index: value}."""
    total = 0
    for index, value in points.items():
        for other in points.keys() - {index}:
            value = value * other * pow(other - index, -1, GROUP_ORDER) % GROUP_ORDER
        total += value
    return (total % GROUP_ORDER).to_bytes(32, "little")


def root_from_shares(shares, charters, fitting):
    """Returns the root secret that the shares {path: share} open, or None.

    The paths of the shares that belong to one of the charters are added to fitting.
    """
    for charter in sorted(charters, key=lambda c: -c["number"]):
        with attempt(f"guardians of charter {charter['number']}"):
            found = {path: point for path, given in shares.items() if (point := find_share(given, charter))}
            fitting.update(found)
            points = dict(found.values())
            if "secret" in charter and len(points) >= charter["threshold"]:
                if owns(root := unseal(charter["secret"], [age_identity(combine(points))]), charter):
                    return root
                raise Failure("the secret is not the owner's")
    return None
