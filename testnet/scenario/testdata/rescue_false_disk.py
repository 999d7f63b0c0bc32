"""Writes two false entry files: rescue_false_disk.py DISKS KIT SNAPSHOT NEW_DISK [claim].

One takes the place of the snapshot's entry. The other has a snapshot without a time. The kit only
selects the vault: an operator needs no secret for either. With claim it writes one well-formed entry instead,
which names the snapshot's segments.
"""

import os
import sys

import cbor2
import nacl.signing

import keys
from basics import DAG_CBOR, blake3, public_key, run
from disks import Disks

folder, kit, hidden, new_disk, *claim = sys.argv[1:]
disks, root, seed = Disks([folder]), keys.read_words(kit), bytes(32)
vault, charter = next((name, c[0]) for (name, _), c in disks.charters().items() if keys.owns(root, c[0]))
name = next(name for name in disks.ledger_names(vault, "entry") if name.startswith(hidden))
body = disks.ledger_file(vault, "entry", name, lambda data: cbor2.loads(cbor2.loads(data)["body"]))


def signed(label, fields):
    data = cbor2.dumps({"v": 1, "lane": public_key(seed)} | fields)
    message = b"holdfast signature v1\0" + label + b"\0" + vault + DAG_CBOR + blake3(data)
    return {"o": data, "s": b"\xed\xa1\x03" + nacl.signing.SigningKey(seed).sign(message).signature}


def write_entry(snapshot, file=None):
    sealed = run(["age", "--recipient", charter["recipient"]], cbor2.dumps(signed(b"snapshot", snapshot)), [])
    data = cbor2.dumps(body | {"sealed": sealed})
    entry = signed(b"entry", {"kind": "snapshot", "height": 1, "clock": 1, "body": cbor2.CBORTag(42, b"\0" + DAG_CBOR + blake3(data))})
    entries = f"{new_disk}/ledger/{vault[4:].hex()}/entry"
    os.makedirs(entries, exist_ok=True)
    with open(f"{entries}/{file or blake3(entry['o']).hex()}", "wb") as out:
        out.write(cbor2.dumps({"v": 1, "entry": entry, "body": data}))


write_entry({"time": [1, 0], "host": "false", "paths": []}, None if claim else name)
if not claim:
    write_entry({})
