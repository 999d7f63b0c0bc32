package remote

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/lazy"
)

// This file tells the refusals whose cause is the kind of the key.

// masterKeyID matches the ID of Backblaze's master key: the account's ID, alone or in the form of key number zero.
var masterKeyID = lazy.Regexp(`^([0-9a-f]{12}|[0-9a-f]{15}0{10})$`)

// isAboutToken reports a refusal of a session token. AWS gives these the status 400. InvalidTokenId is MinIO's code.
func (r refusal) isAboutToken() bool {
	return slices.Contains([]string{"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidTokenId"}, r.Code)
}

// explain returns the error of a Store for the refusal of a request that this key has signed.
func (c Credentials) explain(r refusal, at Address, q request) error {
	err, said := r.explain(at, q), shown(cmp.Or(r.Message, r.Code))
	isKeyRefused := errors.Is(err, ErrRefused) && r.Code != ""             // without a code, a proxy may have answered
	isSessionRefused := r.isAboutToken() || r.Code == "InvalidAccessKeyId" // a provider may forget a temporary key when it expires
	switch {
	case c.Token != "" && isSessionRefused:
		return fmt.Errorf("%w (%s)", ErrSession, said)
	case r.isAboutToken(): // the key is a temporary one, and its token is missing
		return fmt.Errorf("%w (%s)", ErrRefused, said)
	case isKeyRefused && at.isAtB2() && masterKeyID().MatchString(c.AccessKey):
		return fmt.Errorf("%w: %w", err, ErrMasterKey)
	}
	return err
}
