"""Messages, and the cryptography that b3sum, age and libsodium do. Sections are those of format.md."""

import contextlib
import os
import sqlite3
import subprocess
import sys

import cbor2
import nacl.signing

BATCH = 128  # inputs for one run of b3sum; each needs a file descriptor
DAG_CBOR = bytes.fromhex("01711e20")  # a CID is such a prefix and a BLAKE3 digest
VERSIONS = {b"charter": (1, 2, 3), b"entry": (1, 2, 3), b"snapshot": (1, 2)}  # other objects have only version 1


class Failure(Exception):
    """Something cannot be read or written. The text says why, and holds no secret."""


def printable(text):
    """Returns foreign text or bytes with everything escaped that a terminal could act on."""
    if isinstance(text, bytes):
        text = text.decode("utf-8", "backslashreplace")
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in str(text))


def warn(text):
    print("rescue:", printable(text), file=sys.stderr)


@contextlib.contextmanager
def attempt(what, report=warn):
    """Reports an error in the block and continues after it. Damaged data can raise any exception."""
    try:
        yield
    except (BrokenPipeError, sqlite3.Error):  # after the latter, the tables may lack earlier rows
        raise
    except Failure as error:
        report(f"{printable(what)}: {error}")
    except OSError as error:
        report(f"{printable(what)}: {error.strerror}")
    except Exception as error:
        report(f"{printable(what)}: damaged ({type(error).__name__})")


def run(command, stdin, files):
    """Returns the output of a command whose last arguments name in-memory copies of files.

    Keys and plaintext thus reach neither a command line nor a disk.
    """
    with contextlib.ExitStack() as stack:
        def in_memory(data):
            file = stack.enter_context(open(os.memfd_create("rescue"), "w+b"))
            file.write(data)
            file.seek(0)
            return file

        source, output = in_memory(stdin), in_memory(b"")
        fds = [in_memory(data).fileno() for data in files]
        result = subprocess.run(command + [f"/dev/fd/{fd}" for fd in fds], pass_fds=fds,
                                stdin=source, stdout=output, stderr=subprocess.PIPE)
        if result.returncode != 0:
            raise Failure(printable(result.stderr.partition(b"\n")[0]) or f"{command[0]} failed")
        output.seek(0)
        return output.read()


def blake3_each(inputs, key=b""):
    """Returns the BLAKE3 digest of each input, keyed if a key is given."""
    command = ["b3sum", "--no-names", "--num-threads=1"] + (["--keyed"] if key else [])
    return [bytes.fromhex(line.decode())
            for start in range(0, len(inputs), BATCH)
            for line in run(command, key, inputs[start:start + BATCH]).split()]


def blake3(data):
    return blake3_each([data])[0]


def age_identity(seed):
    """Section 3: the text form of a hybrid identity, in Bech32 (BIP 173)."""
    prefix = b"age-secret-key-pq-"
    bits = int.from_bytes(seed, "big") << 4
    values = [bits >> shift & 31 for shift in range(255, -1, -5)]
    check = 1
    for value in [c >> 5 for c in prefix] + [0] + [c & 31 for c in prefix] + values + [0] * 6:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ value
        for bit, term in enumerate((0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)):
            check ^= term * (top >> bit & 1)
    values += [(check ^ 1) >> shift & 31 for shift in range(25, -1, -5)]
    return (prefix + b"1" + bytes(b"qpzry9x8gf2tvdw0s3jn54khce6mua7l"[v] for v in values)).upper()


def unseal(sealed, identities):
    return run(["age", "--decrypt", "--identity"], sealed, [b"\n".join(identities)])


def item(data, start=0):
    """Section 2: returns the encoded item at start. With tags other than 42, a few bytes could fill all memory."""
    at, left = start, 1
    while left:
        major, short = divmod(data[at], 32)
        width = 0 if short < 24 else 1 << short - 24
        number = int.from_bytes(data[at + 1:at + 1 + width], "big") if width else short
        at += 1 + width + (number if major in (2, 3) else 0)
        left += (0, 0, 0, 0, number, 2 * number, 1, 0)[major] - 1  # the items in an array, a map or a tag
        if width > 8 or at + left > len(data):
            raise Failure("damaged (a length is invalid)")
        if major == 6 and number != 42:
            raise Failure(f"damaged (tag {number})")
    return data[start:at]


def load(data):
    return cbor2.loads(item(data))


def decode(data, versions=(1,)):
    """Section 2: decodes a structure, and refuses an unknown version."""
    value = load(data)
    if value["v"] not in versions:
        raise Failure(f"version {value['v']} is unknown to this reader")
    return value


def cid(link):
    """Returns the 36 bytes of a CID in a structure."""
    if not isinstance(link.value, bytes) or len(link.value) != 37:
        raise Failure("a CID is invalid")
    return link.value[1:]


def integer(value):
    """Section 2: returns an integer of a structure."""
    if not isinstance(value, int) or not -1 << 63 <= value < 1 << 63:
        raise Failure("a number is invalid")
    return value


def public_key(seed):
    return b"\xed\x01" + bytes(nacl.signing.SigningKey(seed).verify_key)


def is_by_members(signed):
    """Says whether a charter or an entry is a change of the operators alone, which holds nothing for this reader."""
    value = load(signed["o"])
    return "mandate" in value or value.get("kind") == "mandate"


def verify(signed, label, signer, vault=None):
    """Section 1: returns the CID and content of an object signed by signer: a key, or the field that has it.

    Without a vault the object is a charter, which names its own scope.
    """
    value = decode(signed["o"], VERSIONS.get(label, (1,)))
    name = DAG_CBOR + blake3(signed["o"])
    scope = vault or (cid(value["vault"]) if "vault" in value else name)
    message = b"holdfast signature v1\0" + label + b"\0" + scope + name
    nacl.signing.VerifyKey((value[signer] if isinstance(signer, str) else signer)[2:]).verify(message, signed["s"][3:])
    return name, value
