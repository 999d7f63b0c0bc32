package gateway

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlainHTTPStaysOnThisMachine(t *testing.T) {
	for _, c := range []struct {
		Address
		want error
	}{
		{Address{Listen: "127.0.0.1:9000"}, nil},
		{Address{Listen: "[::1]:9000"}, nil},
		{Address{Listen: "localhost:0"}, nil},
		{Address{Listen: ":9000"}, ErrPlain},
		{Address{Listen: "0.0.0.0:9000"}, ErrPlain},
		{Address{Listen: "localhost.example.com:9000"}, ErrPlain},
		{Address{Listen: ":9000", AllowPlain: true}, nil},
		{Address{Listen: ":9000", External: &url.URL{Scheme: "https", Host: "example.com"}}, nil},
		{Address{Listen: "127.0.0.1"}, ErrAddress},
		{Address{Listen: "127.0.0.1:70000"}, ErrAddress},
		{Address{Listen: ":9000", CertFile: t.TempDir(), KeyFile: t.TempDir()}, ErrCertificate},
	} {
		if err := c.Check(); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c.Address, err)
		}
	}
}

func newPair(t *testing.T, name string) (cert, key []byte) {
	public, private, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{DNSNames: []string{"*." + name, name}}
	cert, err = x509.CreateCertificate(rand.Reader, template, template, public, private)
	check(t, err)
	key, err = x509.MarshalPKCS8PrivateKey(private)
	check(t, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

func TestRenewedCertificateIsUsedOnceItIsWhole(t *testing.T) {
	dir, warnings := t.TempDir(), 0
	a := Address{Listen: "127.0.0.1:0", CertFile: filepath.Join(dir, "cert"), KeyFile: filepath.Join(dir, "key")}
	cert, key := newPair(t, "old.test")
	check(t, errors.Join(os.WriteFile(a.CertFile, cert, 0o600), os.WriteFile(a.KeyFile, key, 0o600)))
	l, err := Listen(t.Context(), a, func(string) { warnings++ })
	check(t, err)
	defer l.Close()
	door := l.Door(S3Door, nil)
	if !strings.HasPrefix(door.URL, "https://old.test:") {
		t.Errorf("clients are sent to %s", door.URL)
	}
	expect := func(name string, warned int) {
		t.Helper()
		if c, err := door.TLS.GetCertificate(nil); err != nil || c.Leaf.VerifyHostname(name) != nil || warnings != warned {
			t.Errorf("want %s and %d warnings; got %v, %v, %d", name, warned, c.Leaf.DNSNames, err, warnings)
		}
	}
	cert, key = newPair(t, "new.test")
	check(t, os.WriteFile(a.CertFile, cert, 0o600))
	expect("old.test", 1)
	expect("old.test", 1)
	check(t, os.WriteFile(a.KeyFile, key, 0o600))
	expect("new.test", 1)
}
