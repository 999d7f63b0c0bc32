package member

import (
	"bytes"

	"holdfast/internal/ident"
)

// pendingBucket lists the requests without a certified release. There is a limit to these, while the others
// are kept for ever.
const pendingBucket = "pending" // request CID -> charter of this member's consent to a release of it, if any

// pending returns the requests without a certified release.
func (x index) pending() ([]ident.CID, error) { return x.namesIn(pendingBucket) }

func (x index) namesIn(bucket string) (ids []ident.CID, err error) {
	err = x.bucket(bucket).ForEach(func(k, _ []byte) error {
		id, err := ident.CIDFromBytes(k)
		ids = append(ids, id)
		return err
	})
	return ids, err
}

// notePending lists a request that is here, unless it has a certified release.
func (x index) notePending(request []byte) error {
	switch listed := x.get(pendingBucket, request) != nil; {
	case x.hasRelease(request):
		return x.bucket(pendingBucket).Delete(request)
	case listed:
		return nil
	}
	return x.bucket(pendingBucket).Put(request, []byte{0})
}

// notePendingConsent notes a release that this member consents to, if its request has no certified one.
func (x index) notePendingConsent(r releaseRecord) error {
	if x.get(pendingBucket, r.Request.Bytes()) == nil {
		return nil
	}
	return x.bucket(pendingBucket).Put(r.Request.Bytes(), r.Charter.Bytes())
}

// hasConsent reports whether this member has consented under a charter to a release of a pending request.
func (x index) hasConsent(request, charter ident.CID) bool {
	return bytes.Equal(x.get(pendingBucket, request.Bytes()), charter.Bytes())
}

// fillPending makes the list for a vault that a release before 0.3.0 has stored.
func (x index) fillPending() error {
	if err := x.bucket(casesBucket).ForEach(func(k, _ []byte) error { return x.notePending(k) }); err != nil {
		return err
	}
	return x.eachRelease(func(_ ident.CID, r releaseRecord) error { return x.notePendingConsent(r) })
}
