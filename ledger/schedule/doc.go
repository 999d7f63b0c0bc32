// Package schedule holds the rules of package ledger against an adversary. Its tests
// play lanes of members, writers and liars in random orders, and for a small vault in
// every order, and look for what must never be: two certificates at one place, two
// final entries at one height, a final entry that is lost, a release of what is still
// referred to, an honest writer that sticks. Signatures, disks and networks are not
// here: what is signed is a fact that everybody believes. The package has no code of
// its own besides its tests. Some of them play against real stores instead, where the rule
// is a member's own: which entry has brought a segment, or what becomes of a replaced head.
// The file lane.pml is an independent model of one lane for spin; docs/contributing/ledger-model.md
// gives the bounds of both searches.
//
// Why a certificate at height h+1 does not prove what stands at h, with members A, B, C
// and one liar: X is certified at attempt 0 and shown to A alone. Reports of the others
// let Y be certified at attempt 1, which is shown to no member. Reports in which the liar
// alone shows X bring X at attempt 2, shown to B alone. A, B and the liar vote for Z on
// top of X. Then reports of A (X, attempt 0), C (nothing) and the liar (Y, attempt 1) bind
// attempt 3 to Y, and A, C and the liar make Y final, while Z is certified on top of X.
// Hence the proof that ledger.LaneState wants. To report nothing more at a height above
// which one has voted would be safe too, and would stick honest writers.
package schedule
