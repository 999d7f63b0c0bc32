package keep

import (
	"io"
	"strings"
	"sync"
	"time"

	"holdfast/cmd/holdfast/internal/app/keep/keptstore"
	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/layout"
	"holdfast/internal/vault/offsite/remote"
	"holdfast/internal/vault/offsite/verify"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// A stranger can make the service read the charters again only so often. A key that was found is believed for longer.
const (
	searchEvery = 2 * time.Second
	believeFor  = time.Minute
)

// owners are the keys that own the first charters in a space.
type owners struct {
	mu   sync.Mutex
	keys map[ident.PublicKey]bool
	read time.Time // by the system's clock, for its monotonic reading
}

func (o *owners) have(store *keptstore.Store, key ident.PublicKey) (bool, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if age := time.Since(o.read); age < searchEvery || o.keys[key] && age < believeFor {
		return o.keys[key], nil
	}
	charters, err := store.FirstCharters()
	if err != nil {
		return false, err
	}
	o.keys = map[ident.PublicKey]bool{}
	for _, v := range charters {
		if owner, ok := ownerOf(store, v); ok {
			o.keys[owner] = true
		}
	}
	o.read = time.Now()
	return o.keys[key], nil
}

func (o *owners) noteArrival(name string) {
	if strings.HasSuffix(name, "/charter/1") {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.read = time.Time{}
	}
}

// ownerOf accepts only the charter whose hash is the vault in its name.
func ownerOf(store *keptstore.Store, v remote.Version) (owner ident.PublicKey, ok bool) {
	content, err := store.Read(v, 0, verify.Limit(layout.Charter))
	if err != nil {
		return owner, false
	}
	defer content.Close()
	p, err := io.ReadAll(content)
	var signed ident.Signed
	if err != nil || wire.Decode(p, &signed) != nil {
		return owner, false
	}
	chain, err := ledger.NewChain(signed)
	if vault, _, _ := layout.Parse(v.Name); err != nil || chain.ID() != vault {
		return owner, false
	}
	return chain.First().Owner, true
}
