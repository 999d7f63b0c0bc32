package requests

import "holdfast/ledger"

// Leftover returns the request by which segments can go that several requests have freed
// together; false if there is none.
//
// SPEC: what two released snapshots share is free when the first release cannot be taken back
// any more. Members name all that is free, whichever request it is asked by: so the newest one
// is enough that was carried out, and under which they still consent.
func Leftover(cases []Case) (Case, bool) {
	for _, k := range cases {
		willing := 0
		for _, v := range k.Views {
			if v.State == ledger.StateCertified && v.Why == "" {
				willing++
			}
		}
		if k.State == ledger.StateCertified && k.Due() && willing >= k.Quorum {
			return k, true
		}
	}
	return Case{}, false
}
