package pinning

import (
	"context"
	"crypto/subtle"
	"errors"
	"net/http"
	"strings"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

// Token returns the bearer token of a key. Tokens are kept as access keys without rights, in a file of their own.
func Token(k accesskeys.Key) string { return k.ID + "." + k.Secret }

func authorized(r *http.Request, tokens *accesskeys.Set) bool {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	id, _, _ := strings.Cut(token, ".")
	k, ok := tokens.ByID(id)
	return ok && strings.EqualFold(scheme, "Bearer") && subtle.ConstantTimeCompare([]byte(token), []byte(Token(*k))) == 1
}

var errToken = errors.New("the access token is missing or invalid")

// requestStore checks a request's token again in each transaction, since it may have been removed meanwhile.
type requestStore struct {
	table.Store
	request *http.Request
	tokens  func() *accesskeys.Set
}

func (s *Service) storeFor(r *http.Request) table.Store {
	return requestStore{s.config.Store, r, s.config.Tokens}
}

func (s requestStore) Update(ctx context.Context, change func(table.Tx) error) error {
	return s.Store.Update(ctx, func(tx table.Tx) error {
		if !authorized(s.request, s.tokens()) {
			return errToken
		}
		return change(tx)
	})
}
