package logbucket

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/BurntSushi/toml"

	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
)

// maxKeyFile leaves room for a system's whole bundle of certificate authorities.
const maxKeyFile = 512 << 10

const heading = "# The key for sending a database's log. It can only write. Keep this file private.\n"

// ErrKeyFile says that a text is not what s3 key add --for-log prints.
var ErrKeyFile = errors.New("not the key file of a database's log")

// KeyFile has all that a machine needs to send one database's log. The comments of the fields are the table in
// docs/reference/configuration.md.
type KeyFile struct {
	// The gateway's URL, without a path. Required.
	Endpoint string `toml:"endpoint"`
	// `holdfast-log-NAME`. Required.
	Bucket string `toml:"bucket"`
	// Of the key that may only write. Required.
	AccessKey string `toml:"access_key_id"`
	// Its secret. Required.
	Secret string `toml:"secret_access_key"`
	// The ID of the vault in which the key was made. The key also works after a move. Default: unknown.
	Vault string `toml:"vault"`
	// A private certificate authority, in PEM. `s3 key add` copies it from `AWS_CA_BUNDLE`. Default: none.
	Authority string `toml:"authority,omitempty"`
}

// ReadKeyFile reads a file of at most 512 KiB.
func ReadKeyFile(path string) (KeyFile, error) {
	data, err := typed.ReadFile(path, maxKeyFile)
	if err != nil {
		return KeyFile{}, fmt.Errorf("read the log's key file: %w", err)
	}
	k, err := ParseKeyFile(data)
	if err != nil {
		return KeyFile{}, fmt.Errorf("%s is %w", path, err)
	}
	return k, nil
}

// ParseKeyFile reads what Text returns. The error is ErrKeyFile, and never quotes the secret.
func ParseKeyFile(data []byte) (KeyFile, error) {
	var k KeyFile
	if _, err := tomlfile.Decode(typed.Text(data), &k); err != nil { // its message may quote the secret
		return KeyFile{}, fmt.Errorf("%w: it is not the TOML that s3 key add --for-log prints", ErrKeyFile)
	}
	if err := k.check(); err != nil {
		return KeyFile{}, fmt.Errorf("%w: %w", ErrKeyFile, err)
	}
	return k, nil
}

func (k KeyFile) check() error {
	if k.AccessKey == "" || k.Secret == "" {
		return errors.New("it lacks access_key_id or secret_access_key")
	}
	if _, isLog := dblog.DatabaseOf(k.Bucket); !isLog {
		return fmt.Errorf("its bucket %.70q is not named %s", k.Bucket, dblog.Bucket("NAME"))
	}
	if k.Authority != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(k.Authority)) {
		return errors.New("its authority has no certificate")
	}
	return CheckEndpoint(k.Endpoint)
}

// CheckEndpoint accepts a scheme and a host, with or without a port and a final slash.
func CheckEndpoint(endpoint string) error {
	refusal := fmt.Errorf("the endpoint %.100q must be a URL without a path, such as https://s3.example.com", endpoint)
	u, err := url.Parse(endpoint)
	if err != nil || u.Hostname() == "" {
		return refusal
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return refusal
	}
	if !strings.EqualFold(strings.TrimSuffix(endpoint, "/"), u.Scheme+"://"+u.Host) {
		return refusal
	}
	return nil
}

// Text returns the file's content.
func (k KeyFile) Text() []byte {
	text := bytes.NewBufferString(heading)
	_ = toml.NewEncoder(text).Encode(k) // it has only texts, and a buffer takes all
	return text.Bytes()
}

// Database returns the name of the database whose log the key may write.
func (k KeyFile) Database() string {
	name, _ := dblog.DatabaseOf(k.Bucket)
	return name
}
