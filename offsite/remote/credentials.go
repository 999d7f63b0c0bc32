package remote

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"holdfast/internal/typed"
)

// ErrNoCredentials says that a bucket's key is missing or incomplete.
var ErrNoCredentials = errors.New("no key for the bucket")

// The names of the credentials, in the environment and in a key file.
const (
	EnvAccessKey = "AWS_ACCESS_KEY_ID"
	EnvSecretKey = "AWS_SECRET_ACCESS_KEY"
	EnvRegion    = "AWS_REGION"
	EnvToken     = "AWS_SESSION_TOKEN" // only in the environment

	envDefaultRegion = "AWS_DEFAULT_REGION"
	maxKeyFile       = 64<<10 + maxAuthority
)

// Credentials are a bucket's key and what else is needed to reach it, or the key for a friend. No verb of package fmt prints them.
type Credentials struct {
	AccessKey string
	SecretKey string `json:"-"`
	Token     string `json:"-"` // of a temporary key; it is never saved
	Region    string // empty: the provider is asked
	Authority Authority

	friend string // the seed of the key; see FriendCredentials
}

// Format hides the key.
func (Credentials) Format(f fmt.State, _ rune) { io.WriteString(f, "(a bucket's key)") }

// IsComplete reports whether both halves of a bucket's key are there, or a key for a friend.
func (c Credentials) IsComplete() bool {
	return c.friend != "" || c.AccessKey != "" && c.SecretKey != ""
}

// Text returns the content of a key file.
func (c Credentials) Text() []byte {
	if c.friend != "" {
		return fmt.Appendf(nil, "%s%x\n", friendKeyName, c.friend)
	}
	return fmt.Appendf(nil, "%s=%s\n%s=%s\n%s=%s\n%s",
		EnvAccessKey, typed.FormatValue(c.AccessKey), EnvSecretKey, typed.FormatValue(c.SecretKey), EnvRegion, typed.FormatValue(c.Region), c.Authority)
}

// Or fills in the key, and the certificate authority, if they are missing.
func (c Credentials) Or(other Credentials) Credentials {
	authority := cmp.Or(c.Authority, other.Authority)
	if !c.IsComplete() {
		c = other
	}
	c.Authority = authority
	return c
}

// FindCredentials reads a key file, or the environment if the path is empty. Of several keys in the file it takes
// the one for the address.
func FindCredentials(at Address, path string, getenv func(string) string) (Credentials, error) {
	if path == "" {
		return fromEnvironment(at, getenv)
	}
	return readKeyFile(path, at)
}

func fromEnvironment(at Address, getenv func(string) string) (Credentials, error) {
	get := func(name string) string { return strings.TrimSpace(getenv(name)) }
	c := Credentials{AccessKey: get(EnvAccessKey), SecretKey: get(EnvSecretKey), Region: cmp.Or(get(EnvRegion), get(envDefaultRegion))}
	c.Token = get(EnvToken)
	if !c.IsComplete() && at.isAtB2() { // restic's names; another provider must not see that key
		c = Credentials{AccessKey: get("B2_ACCOUNT_ID"), SecretKey: get("B2_ACCOUNT_KEY")}
	}
	if !c.IsComplete() {
		return Credentials{}, fmt.Errorf("%w: %s and %s are not both set", ErrNoCredentials, EnvAccessKey, EnvSecretKey)
	}
	return c, nil
}

// ReadCredentials reads a file with one key.
func ReadCredentials(path string) (Credentials, error) { return readKeyFile(path, Address{}) }

func readKeyFile(path string, at Address) (Credentials, error) {
	p, err := typed.ReadFile(path, maxKeyFile)
	if err != nil {
		return Credentials{}, fmt.Errorf("%w: %w", ErrNoCredentials, err)
	}
	c, err := ParseKeyFile(p, at)
	if err != nil {
		return Credentials{}, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}
