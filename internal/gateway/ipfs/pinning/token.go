package pinning

import (
	"crypto/subtle"
	"net/http"
	"strings"

	"holdfast/internal/gateway/keys"
)

// Token returns the bearer token of a key. Tokens are kept as access keys without rights, in a file of their own.
func Token(k keys.Key) string { return k.ID + "." + k.Secret }

func authorized(r *http.Request, tokens *keys.Set) bool {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	id, _, _ := strings.Cut(token, ".")
	k, ok := tokens.ByID(id)
	return ok && strings.EqualFold(scheme, "Bearer") && subtle.ConstantTimeCompare([]byte(token), []byte(Token(*k))) == 1
}
