package requests

import "holdfast/ledger"

// Leftover returns the request by which segments can go that several requests have freed
// together; false if there is none.
//
// SPEC: no snapshot refers to it except the targets and those permanently released.
// So what two released snapshots share is free once the first release cannot be taken back. Members name all that
// is free, whichever request is asked about. So it is enough to use the newest one that was carried out, and under
// which they still consent.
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
