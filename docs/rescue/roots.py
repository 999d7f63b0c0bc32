"""The IPFS roots in the table of a vault's buckets. The rows are those of ../spec/gateway.md."""

import json

from basics import Failure, attempt, printable
from rows import OBJECT, Fields

ROWS = b"b_ipfs\0" + OBJECT
# The fields of an object's row before its list of grants ("Rows" in ../spec/buckets.md): n is a number, and t a text.
BEFORE_GRANTS = "nnnn" "ntnntn" "tt" "nnn" "t"


def note(value):
    """Returns the first header of an object's row."""
    fields = Fields(value)
    if fields.take(1) != b"\1":
        raise Failure("a row's version is unknown to this reader")
    for kind in BEFORE_GRANTS:
        (fields.number if kind == "n" else fields.text)()
    if fields.number() != 0 or fields.number() == 0 or fields.text() != b"ipfs":
        raise Failure("the row has no note")
    return fields.text().decode()


def list_roots(table, report):
    """Prints each complete pin, the newest first, and then each published root."""
    for key, value, _ in table.scan(ROWS + b"pin/"):
        with attempt(printable(key[len(ROWS):]), report):
            pin = json.loads(note(value))
            if pin["status"] == "pinned":
                print(printable(pin["root"]["/"]), "pinned", f"{int(pin.get('bytes', 0))} bytes", printable(pin.get("name", "")), sep="  ")
    for key, value, _ in table.scan(ROWS + b"published/"):
        with attempt(printable(key[len(ROWS):]), report):
            print(printable(note(value)), "published", sep="  ")
