// Package revocations keeps removed and revoked keys refused at every gateway of a vault. It unites this machine's
// [accesskeys.Book] with the one in the table, and applies both to the files of access keys and tokens. It does not
// know requests, or who writes the table. It stands on packages accesskeys and tablestore.
//
// # Invariant
//
// Once a record has reached the table, no gateway that has read it accepts that key, whatever its file says and
// whichever state the table is later set to. Only a lift by a machine that has seen a removal ends that removal.
package revocations
