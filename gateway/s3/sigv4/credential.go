package sigv4

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"sync"
)

const (
	algorithm  = "AWS4-HMAC-SHA256"
	timeLayout = "20060102T150405Z"
	dayLength  = len("20060102")

	maxCredential  = 512
	maxSigningKeys = 1024
)

// credential is ID/DAY/REGION/s3/aws4_request.
type credential struct {
	id, day, region string
	scope           string // all that follows the ID
}

// parseCredential reads the credential of a signature made at stamp, a valid time in timeLayout.
// Its errors have the given code.
func parseCredential(text, stamp, code string) (credential, error) {
	id, scope, _ := strings.Cut(text, "/")
	day, rest, _ := strings.Cut(scope, "/")
	region, service, _ := strings.Cut(rest, "/")
	switch {
	case id == "" || service != "s3/aws4_request" || len(text) > maxCredential:
		return credential{}, badRequest(code, "The credential must have the form ACCESS-KEY/YYYYMMDD/REGION/s3/aws4_request.")
	case day != stamp[:dayLength]:
		return credential{}, badRequest(code, "The credential's date %.20q is not the date of the request.", day)
	}
	return credential{id: id, day: day, region: region, scope: scope}, nil
}

type digest = [sha256.Size]byte

func sign(key, message []byte) (signature digest) {
	mac := hmac.New(sha256.New, key)
	mac.Write(message)
	mac.Sum(signature[:0])
	return signature
}

// matches compares a signature with one in hexadecimal, in constant time.
func matches(want digest, given string) bool {
	var text [2 * sha256.Size]byte
	hex.Encode(text[:], want[:])
	return hmac.Equal(text[:], []byte(given))
}

// signer signs for one request.
type signer struct {
	key          digest
	stamp, scope string
}

// sign signs the hashes of a request, a chunk or a trailer. The suffix follows the algorithm's name.
func (s signer) sign(suffix string, hashes ...digest) digest {
	text := make([]byte, 0, 384)
	text = append(append(append(text, algorithm...), suffix...), '\n')
	text = append(append(append(text, s.stamp...), '\n'), s.scope...)
	for _, h := range hashes {
		text = hex.AppendEncode(append(text, '\n'), h[:])
	}
	return sign(s.key[:], text)
}

// keySource is all that a signing key depends on, so a changed secret never meets a cached key.
type keySource struct{ secret, day, region string }

func (s keySource) derive() digest {
	key := sign([]byte("AWS4"+s.secret), []byte(s.day))
	for _, part := range []string{s.region, "s3", "aws4_request"} {
		key = sign(key[:], []byte(part))
	}
	return key
}

// signingKeys caches derived keys. Only a valid signature adds one, so strangers cannot displace any.
type signingKeys struct {
	mu   sync.RWMutex
	keys map[keySource]digest
}

// authenticate returns nil if valid accepts the signing key of a credential.
func (c *signingKeys) authenticate(cred credential, secrets Secrets, valid func(key digest) bool) error {
	secret, known := secrets.Secret(cred.id)
	if !known {
		return unknownKey()
	}
	source := keySource{secret, cred.day, cred.region}
	c.mu.RLock()
	key, cached := c.keys[source]
	c.mu.RUnlock()
	if !cached {
		key = source.derive()
	}
	if !valid(key) {
		return wrongSignature("request")
	}
	if !cached {
		c.add(keySource{secret, strings.Clone(cred.day), strings.Clone(cred.region)}, key)
	}
	return nil
}

func (c *signingKeys) add(source keySource, key digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keys == nil || len(c.keys) >= maxSigningKeys {
		c.keys = map[keySource]digest{}
	}
	c.keys[source] = key
}
