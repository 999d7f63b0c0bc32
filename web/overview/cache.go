package overview

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"io"
	"os"
	"path/filepath"

	"github.com/zeebo/blake3"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
)

const (
	cacheName    = "overview"
	cacheContext = "holdfast 2026-12 overview in the cache v11" // a new form of Facts needs a new one
	cacheLimit   = 64 << 20
)

// cacheCipher keeps paths and names from others who get the cache, and from devices that share it.
func cacheCipher(p local.Profile) cipher.AEAD {
	seed, key := p.Device.Seed(), make([]byte, 32)
	blake3.DeriveKey(cacheContext, seed[:], key)
	block, _ := aes.NewCipher(key)                 // fails only for another length
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails only for another cipher
	return aead
}

func (v Vault) keep(p local.Profile, f Facts) error {
	plain, err := json.Marshal(f)
	dir := v.Home.CacheDir(p.Vault)
	if err := cmp.Or(err, linkguard.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return atomicfile.WriteFile(filepath.Join(dir, cacheName), cacheCipher(p).Seal(nil, nil, plain, nil), 0o600)
}

// Recall returns the facts that Gather found last, without the network; false if there are none.
func (v Vault) Recall() (f Facts, ok bool) {
	p, err := v.Home.Load(v.Name)
	if err != nil {
		return f, false
	}
	file, err := os.Open(filepath.Join(v.Home.CacheDir(p.Vault), cacheName))
	if err != nil {
		return f, false
	}
	defer file.Close()
	sealed, _ := io.ReadAll(io.LimitReader(file, cacheLimit)) // a part does not open
	plain, err := cacheCipher(p).Open(nil, nil, sealed, nil)
	if err != nil || json.Unmarshal(plain, &f) != nil {
		return Facts{}, false
	}
	return f, true
}
