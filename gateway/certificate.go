package gateway

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// maxPEM limits what is read of a certificate chain, and of its key.
const maxPEM = 256 << 10

// ErrCertificate says that the files are no certificate with its key.
var ErrCertificate = errors.New("the TLS certificate cannot be used")

// certificate follows a pair of files. It reads them at each handshake, which costs less than the handshake.
type certificate struct {
	certFile, keyFile string
	warn              func(string)

	mu        sync.Mutex
	cert, key []byte // of good
	good      *tls.Certificate
	warned    string
}

func loadCertificate(certFile, keyFile string, warn func(string)) (*certificate, error) {
	c := &certificate{certFile: certFile, keyFile: keyFile, warn: warn}
	if err := c.reload(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	return c, nil
}

// current returns the last pair that was valid: a renewal replaces the two files one after the other.
func (c *certificate) current() *tls.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.reload(); err == nil {
		c.warned = ""
	} else if err.Error() != c.warned {
		c.warned = err.Error()
		c.warn(fmt.Sprintf("the earlier TLS certificate stays in use, since its files cannot be used now: %v", err))
	}
	return c.good
}

func (c *certificate) reload() error {
	cert, noCert := readPEM(c.certFile)
	key, noKey := readPEM(c.keyFile)
	if err := errors.Join(noCert, noKey); err != nil || c.good != nil && bytes.Equal(cert, c.cert) && bytes.Equal(key, c.key) {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return fmt.Errorf("%s and %s: %w", c.certFile, c.keyFile, err)
	}
	c.cert, c.key, c.good = cert, key, &pair
	return nil
}

func readPEM(path string) ([]byte, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxPEM))
}
