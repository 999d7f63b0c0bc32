"""Writes two false charters: rescue_false_charter.py DISKS GUARDIAN_KEY NEW_DISK.

One gives the guardian's vault another owner, whose secret that guardian alone opens. The other has
no number. The key file only stands in for the guardian's public file.
"""

import os
import sys

import cbor2
import nacl.signing

import keys
from basics import DAG_CBOR, age_identity, blake3, public_key, run
from disks import Disks

folder, key_file, new_disk = sys.argv[1:]
seeds, root, salt, share = keys.read_share(key_file), bytes(32), bytes(32), b"\1" + bytes(31)
vault = next(name for (name, _), c in Disks([folder]).charters().items() if keys.find_share(seeds, c[0]))
owner = keys.derive(root, b"", "owner")


def seal(data, seed):
    return run(["age", "--encrypt", "--identity"], data, [age_identity(seed)])


def write_charter(file, fields):
    data = cbor2.dumps({"v": 1, "owner": public_key(owner)} | fields)
    name = DAG_CBOR + blake3(data)
    message = b"holdfast signature v1\0charter\0" + (vault if "vault" in fields else name) + name
    charters = f"{new_disk}/ledger/{vault[4:].hex()}/charter"
    os.makedirs(charters, exist_ok=True)
    with open(f"{charters}/{file}", "wb") as out:
        out.write(cbor2.dumps({"o": data, "s": b"\xed\xa1\x03" + nacl.signing.SigningKey(owner).sign(message).signature}))


guardian = {"key": public_key(seeds[:32]), "envelope": seal(cbor2.dumps({"v": 1, "share": share}), seeds[32:]),
            "share": blake3(b"holdfast v1 share\0" + salt + share)}
write_charter(8, {"vault": cbor2.CBORTag(42, b"\0" + vault), "number": 8, "salt": salt, "identity": 1,
                  "guardians": [guardian], "threshold": 1, "secret": seal(root, share)})
write_charter(9, {})
