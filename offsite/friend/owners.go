package friend

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// searchEvery is how often a stranger can make the service look for new charters.
const searchEvery = 2 * time.Second

// owners are the keys that own the first charters in a space. A thief can store gigabytes of false ones, so each file is
// read only once, and a key that was found waits for no search.
type owners struct {
	found   syncmap.Map // the charter's remote.Version, by ident.PublicKey
	arrived atomic.Bool // a charter, since the last search

	mu       sync.Mutex
	judged   map[remote.Version]ident.PublicKey // zero for junk
	searched time.Time                          // by the system's clock, for its monotonic reading
}

func (o *owners) have(store *keptstore.Store, key ident.PublicKey) (bool, error) {
	if charter, isFound := o.found.Load(key); isFound {
		content, err := store.Read(charter.(remote.Version), 0, 0)
		if err == nil {
			return true, content.Close()
		}
		if errors.Is(err, keptstore.ErrAbsent) {
			return false, err
		}
		o.found.Delete(key)
		o.arrived.Store(true) // its spare may be left
	}
	return o.search(store, key)
}

func (o *owners) search(store *keptstore.Store, key ident.PublicKey) (bool, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.arrived.Swap(false) && time.Since(o.searched) < searchEvery {
		_, isFound := o.found.Load(key)
		return isFound, nil
	}
	charters, err := store.FirstCharters()
	if err != nil {
		return false, err
	}
	if o.judged == nil {
		o.judged = map[remote.Version]ident.PublicKey{}
	}
	maps.DeleteFunc(o.judged, func(v remote.Version, _ ident.PublicKey) bool { return !slices.Contains(charters, v) })
	for _, v := range charters {
		owner, isJudged := o.judged[v]
		if !isJudged {
			if owner, err = ownerOf(store, v); err != nil {
				continue // its spare may be readable
			}
		}
		o.judged[v] = owner
		if owner == (ident.PublicKey{}) {
			continue
		}
		o.found.Store(owner, v)
		if owner == key {
			o.searched = time.Time{} // the rest is still to be read
			return true, nil
		}
	}
	o.searched = time.Now()
	return false, nil
}

func (o *owners) noteArrival(name string) {
	if strings.HasSuffix(name, "/charter/1") {
		o.arrived.Store(true)
	}
}

// ownerOf returns the zero key unless a file has the charter whose hash is the vault in its name.
func ownerOf(store *keptstore.Store, v remote.Version) (none ident.PublicKey, _ error) {
	content, err := store.Read(v, 0, verify.Limit(layout.Charter))
	if err != nil {
		return none, err
	}
	defer content.Close()
	p, err := io.ReadAll(content)
	var signed ident.Signed
	if err != nil || wire.Decode(p, &signed) != nil {
		return none, err
	}
	chain, invalid := ledger.NewChain(signed)
	if vault, _, _ := layout.Parse(v.Name); invalid != nil || chain.ID() != vault {
		return none, nil
	}
	return chain.First().Owner, nil
}
