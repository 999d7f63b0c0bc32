// Package incident makes and verifies the evidence of who asked for, approved, vetoed and
// carried out what in a vault: signed originals, countersigned as a whole by the members, and a
// page or JSON that is derived from them alone. It needs no key and opens nothing. It stands
// on ledger for every signature, and on lookup and poll to reach the members.
package incident
