package restic

import (
	"crypto/aes"
	"crypto/cipher"
	"fmt"

	"golang.org/x/crypto/poly1305" //nolint:staticcheck // the format prescribes Poly1305-AES, which no AEAD offers
	"golang.org/x/crypto/scrypt"
)

// A key file is not authenticated, so its scrypt parameters are bounded. restic itself aims at
// 60 MiB and half a second.
const (
	maxScryptMemory = 1 << 30 // 128·N·r bytes
	maxScryptWork   = 1 << 26 // N·r·p
	maxScryptFactor = 256     // r, and p
)

// overhead is what encryption adds: a nonce in front, and a MAC behind.
const overhead = aes.BlockSize + poly1305.TagSize

var errMAC = fmt.Errorf("%w: authentication failed", ErrDamaged)

// key opens AES-256-CTR with Poly1305-AES.
type key struct {
	data, mac cipher.Block
	r         [16]byte
}

func newKey(data, mac, r []byte) (k key, err error) {
	if len(data) != 32 || len(mac) != 16 || len(r) != 16 {
		return k, fmt.Errorf("%w: a key of the wrong length", ErrDamaged)
	}
	k.r = [16]byte(r)
	if k.data, err = aes.NewCipher(data); err == nil {
		k.mac, err = aes.NewCipher(mac)
	}
	return k, err
}

// oneTime returns the Poly1305 key for a nonce.
func (k key) oneTime(nonce []byte) *[32]byte {
	var out [32]byte
	copy(out[:], k.r[:])
	k.mac.Encrypt(out[16:], nonce)
	return &out
}

// open authenticates sealed, then decrypts it in place.
func (k key) open(sealed []byte) ([]byte, error) {
	if len(sealed) < overhead {
		return nil, errMAC
	}
	end := len(sealed) - poly1305.TagSize
	nonce, text := sealed[:aes.BlockSize], sealed[aes.BlockSize:end]
	if !poly1305.Verify((*[poly1305.TagSize]byte)(sealed[end:]), text, k.oneTime(nonce)) {
		return nil, errMAC
	}
	cipher.NewCTR(k.data, nonce).XORKeyStream(text, text)
	return text, nil
}

// keyFile holds the master key under one password.
type keyFile struct {
	KDF        string
	N, R, P    int64
	Salt, Data []byte
}

func parseKeyFile(p []byte) (f keyFile, err error) {
	if err := decode(p, &f); err != nil {
		return f, err
	}
	switch {
	case f.KDF != "scrypt":
		return f, fmt.Errorf("%w: key derivation %.20q", ErrUnsupported, f.KDF)
	case min(f.N, f.R, f.P) < 1 || max(f.R, f.P) > maxScryptFactor || f.N > maxScryptMemory/128/f.R || f.N*f.R*f.P > maxScryptWork:
		return f, fmt.Errorf("%w: scrypt with N=%d, r=%d, p=%d", ErrUnsupported, f.N, f.R, f.P)
	}
	return f, nil
}

// masterKey opens the content of a key file.
func masterKey(p []byte, password string) (key, error) {
	f, err := parseKeyFile(p)
	if err != nil {
		return key{}, err
	}
	derived, err := scrypt.Key([]byte(password), f.Salt, int(f.N), int(f.R), int(f.P), 64)
	if err != nil {
		return key{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	user, err := newKey(derived[:32], derived[32:48], derived[48:])
	if err != nil {
		return key{}, err
	}
	plain, err := user.open(f.Data)
	if err != nil {
		return key{}, ErrPassword
	}
	var master struct {
		MAC     struct{ K, R []byte }
		Encrypt []byte
	}
	if err := decode(plain, &master); err != nil {
		return key{}, err
	}
	return newKey(master.Encrypt, master.MAC.K, master.MAC.R)
}
