package remote

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"

	"holdfast/internal/typed"
)

// EnvAuthority is the variable that names the file of a private certificate authority.
const EnvAuthority = "AWS_CA_BUNDLE"

const (
	// envSystemAuthority is OpenSSL's name for it, which Go obeys beside the system's folders of certificates.
	// On macOS and Windows the program has Go ignore it, since it would replace all of the system's authorities.
	envSystemAuthority = "SSL_CERT_FILE"
	maxAuthority       = 1 << 20 // Debian's bundle of all public authorities has 220 KB
	maxKeptWhole       = 16 << 10
)

// Authority is the certificates, in PEM, that are trusted for one bucket besides those of the system. It may be empty.
type Authority string

// NamedAuthority reads the file in EnvAuthority, if that is set.
func NamedAuthority(getenv func(string) string) (Authority, error) {
	if path := getenv(EnvAuthority); path != "" {
		return readAuthority(path)
	}
	return "", nil
}

// SystemAuthority returns what SSL_CERT_FILE adds to this process, and a later one may lack.
func SystemAuthority(getenv func(string) string) Authority {
	a, _ := readAuthority(getenv(envSystemAuthority)) // it is often set for other programs
	return a
}

func readAuthority(path string) (Authority, error) {
	p, err := typed.ReadFile(path, maxAuthority)
	if err != nil {
		return "", fmt.Errorf("%s: %w", EnvAuthority, err)
	}
	a := parseAuthority(typed.Text(p))
	if _, err := x509.ParseCertificate(p); err == nil { // DER, as Windows exports it
		a = authorityOf(p)
	}
	if a == "" {
		return "", fmt.Errorf("%s: %s has no certificate", EnvAuthority, path)
	}
	return a, nil
}

const certificateBlock = "CERTIFICATE"

func authorityOf(der []byte) Authority {
	return Authority(pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: der}))
}

// And returns the certificates of both.
func (a Authority) And(other Authority) Authority {
	if strings.Contains(string(a), string(other)) {
		return a
	}
	return a + other
}

// Kept returns what a machine keeps for a provider that root vouches for. Of a system's whole bundle that is only
// the root, so that no other authority stays trusted after the system has dropped it.
func (a Authority) Kept(root Authority) Authority {
	switch {
	case len(a) <= maxKeptWhole:
		return a
	case strings.Contains(string(a), string(root)):
		return root
	}
	return ""
}

// parseAuthority takes the certificates from a text, and nothing else: a server's private key may be beside them.
func parseAuthority(text string) Authority {
	var all []byte
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == certificateBlock {
			all = append(all, authorityOf(block.Bytes)...)
		}
	}
	return Authority(all)
}

// roots returns nil for those of the system alone.
func (a Authority) roots() *x509.CertPool {
	if a == "" {
		return nil
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	pool.AppendCertsFromPEM([]byte(a))
	return pool
}
