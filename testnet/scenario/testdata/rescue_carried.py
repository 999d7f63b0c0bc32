"""Writes the entries of a rewritten snapshot and its checkpoint: rescue_carried.py DISKS KIT SNAPSHOT NEW_DISK.

It also checks that a carried snapshot without an entry hides no gap in its lane.
"""

import os
import sys

import cbor2
import nacl.signing

import keys
from basics import DAG_CBOR, blake3, decode, load, public_key, run, unseal
from disks import Disks
from vault import Vault

folder, kit, wanted, new_disk = sys.argv[1:]
root, device, disks = keys.read_words(kit), bytes(32), Disks([folder])
vault_id, charters = next((name, c) for (name, _), c in disks.charters().items() if keys.owns(root, c[0]))
vault, lane = Vault(disks, vault_id, root, charters), {"lane": public_key(device)}
name = next(name for name in vault.snapshots if name.startswith(wanted))
body = decode(disks.ledger_file(vault_id, "entry", name, decode)["body"])
original = decode(load(unseal(body["sealed"], vault.identities))["o"])


def sign(label, fields):
    data = cbor2.dumps(fields | lane)
    message = b"holdfast signature v1\0" + label + b"\0" + vault_id + DAG_CBOR + blake3(data)
    return {"o": data, "s": b"\xed\xa1\x03" + nacl.signing.SigningKey(device).sign(message).signature}


os.makedirs(parent := f"{new_disk}/ledger/{vault_id[4:].hex()}/entry")
carried = {"why": "rewrite", "from": name, "time": original["time"], "rewrites": 1}
finished = {"carried": carried, "emptied": [b"/srv/shop/disk"]}
for height, fields in enumerate(({"carried": carried | {"unfinished": True}, "partial": True}, finished), 1):
    snapshot = sign(b"snapshot", original | {"v": 2} | fields)
    sealed = run(["age", "--encrypt", "--identity"], cbor2.dumps(snapshot), vault.identities[:1])
    encoded = cbor2.dumps(body | {"sealed": sealed})
    link = cbor2.CBORTag(42, b"\0" + DAG_CBOR + blake3(encoded))
    entry = sign(b"entry", {"v": 1, "kind": "snapshot", "height": height, "clock": 0, "body": link})
    with open(f"{parent}/{blake3(entry['o']).hex()}", "wb") as out:
        cbor2.dump({"v": 1, "entry": entry, "body": encoded}, out)

assert not disks.gaps, disks.gaps
vault.add_snapshot(bytes(36), sealed, ["no entry"])
vault.add_height(lane | {"kind": "snapshot", "height": 2, "clock": 1000 * (original["time"][0] + 1)})
vault.find_absent_entries(set())
assert any("number 1 " in gap for gap in disks.gaps), disks.gaps
