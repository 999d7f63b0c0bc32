"""Writes signed ledger files with values that no member accepts: rescue_false_values.py DISKS KIT GUARDIAN_KEY... NEW_DISK.

The charters of the vault need its stolen words. The rest needs only its public recipient.
"""

import os
import sys

import cbor2
import nacl.signing

import keys
from basics import DAG_CBOR, age_identity, blake3, public_key, run
from disks import Disks

folder, kit, *key_files, new_disk = sys.argv[1:]
root, stranger, huge = keys.read_words(kit), bytes(32), 10**5000
vault, charter = next((name, max(c, key=lambda c: c["number"]))
                      for (name, _), c in Disks([folder]).charters().items() if keys.owns(root, c[0]))


def sign(label, fields, seed=stranger, scope=vault):
    data = cbor2.dumps({"v": 1} | fields)
    message = b"holdfast signature v1\0" + label + b"\0" + scope + DAG_CBOR + blake3(data)
    return {"o": data, "s": b"\xed\xa1\x03" + nacl.signing.SigningKey(seed).sign(message).signature}


def link(digest):
    return cbor2.CBORTag(42, b"\0" + DAG_CBOR + digest)


def write(kind, name, value, **options):
    os.makedirs(parent := f"{new_disk}/ledger/{vault[4:].hex()}/{kind}", exist_ok=True)
    with open(f"{parent}/{name}", "wb") as out:
        cbor2.dump(value, out, **options)


def write_entry(height, fields):
    lane = {"lane": public_key(stranger)}
    snapshot = sign(b"snapshot", lane | {"time": [0, 0], "host": "", "paths": []} | fields)
    sealed = run(["age", "--encrypt", "--recipient", charter["recipient"]], cbor2.dumps(snapshot), [])
    body = cbor2.dumps({"v": 1, "sealed": sealed, "segments": [{"d": b""}]})
    entry = sign(b"entry", lane | {"kind": "snapshot", "height": height, "clock": 0, "body": link(blake3(body))})
    write("entry", blake3(entry["o"]).hex(), {"v": 1, "entry": entry, "body": body})


write_entry(huge, {})
write_entry(1 << 63, {})
write_entry(1, {"root": [], "stats": {}})
shared = []
for _ in range(8):  # each level doubles the printed size
    shared = [shared, shared]
write("entry", "11" * 32, {"v": shared}, value_sharing=True)
for change in {"time": [-huge, 0]}, {"host": huge}, {"paths": [huge]}:
    write_entry(1, change)
write("release", "00" * 32, {"v": 1, "release": {"request": link(bytes(32))}})
write("request", "00" * 32, {"v": 1, "request": sign(b"request", {"targets": [cbor2.CBORTag(42, [0, 0])]})})
write("charter", 9, sign(b"charter", {"owner": public_key(stranger), "number": huge, "identity": 1, "salt": b"",
                                      "vault": link(bytes(32))}, scope=DAG_CBOR + bytes(32)))

scalar = keys.combine(dict(keys.find_share(keys.read_share(file), charter) for file in key_files))
secret = run(["age", "--encrypt", "--identity"], bytes(32), [age_identity(scalar)])
for number, change in enumerate(({"salt": bytes(32)}, {"identity": "x"}, {"secret": secret}), 50):
    write("charter", number, sign(b"charter", charter | {"number": number} | change, keys.derive(root, b"", "owner")))
