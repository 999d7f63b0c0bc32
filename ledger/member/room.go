package member

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of how much of the disk ledgers take. Every file of a vault (dirs.write) and
// every change of its index (vault.changeThen) passes account.take. No signature earns an exemption,
// because a stranger has all keys of a vault that he has invented.
//
// SPEC: Ledgers grow freely while the disk keeps 64 MiB and an eighth of their size free, and unlisted ones
// until all take seven eighths of the node's capacity. Beyond that each gets a share of the rest

// use is what bytes are stored for. Each has its own part of a vault's share, so that a stolen device
// or a lying member cannot use up what revocations, vetoes and undos need.
type use int

const (
	forOther     use = iota // devices' entries, placements, and whatever names no use
	forRequests             // with their approvals and consents
	forReleases             // their certificates, without which no undo is signed
	forOwner                // the owner's lane, and charters
	forObjecting            // vetoes and undo certificates
	// forUpkeep is counted and never refused. It is for what adds a bounded amount to something that
	// was admitted, and never for what a peer can repeat.
	forUpkeep
)

// eighths returns the part of a share that a use gets.
func (u use) eighths() int64 { return [forUpkeep]int64{3, 2, 1, 1, 1}[u] }

func (u use) String() string {
	return [...]string{"entries and placements", "requests", "deletions", "the owner's entries", "vetoes and undos", "upkeep"}[u]
}

// payer is whom bytes are charged to. The signer is zero for what no single key brings about.
type payer struct {
	use    use
	signer ident.PublicKey
}

const (
	sparePart   = 8       // one part in so many of the capacity is given out in shares
	signerShare = 4       // bytes of one signer for each that is left of a part
	blockSize   = 4 << 10 // files take whole blocks
	keyOverhead = 16      // of the database
	pageFill    = 2       // its pages may be half empty
	sharesLast  = time.Minute

	ledgerPerMemory = 2 // bytes of ledgers for each byte of the node's memory
)

// room is the space of all ledgers. It does not use Store.mu: that is held while the database is waited for.
type room struct {
	mu       sync.Mutex // guards all accounts as well
	accounts map[ident.CID]*account
	total    int64
	writing  int64 // bytes of files that the disk may not show yet

	among   map[ident.CID]int64 // a vault gets one part in so many; nil if that is to be found anew
	divided time.Time
	listed  bool // one of these vaults is

	measured sync.Once
}

// account is the space of one ledger.
type account struct {
	store *Store
	vault ident.CID

	capped bool             // it was accepted under the limit of the node's capacity
	size   int64            // as last measured, and what was added since
	spent  [forUpkeep]int64 // of its share, since it last grew freely
	signed map[payer]int64  // the same by signer; forgotten at a restart
}

// open counts a vault that is kept, with what the database says of its space.
func (a *account) open(x index) {
	r := &a.store.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.accounts == nil {
		r.accounts = map[ident.CID]*account{}
	}
	r.accounts[a.vault], r.among = a, nil
	if x.b != nil {
		a.capped = x.number(aboutCapped) != 0
		a.add(x.number(aboutSize))
		for u := range a.spent {
			a.spent[u] = x.number(fmt.Sprint(aboutSpent, u))
		}
	}
}

// close gives the space of a vault back that is not kept.
func (a *account) close() {
	r := &a.store.room
	r.mu.Lock()
	defer r.mu.Unlock()
	a.add(-a.size)
	delete(r.accounts, a.vault)
	r.among = nil
}

// save writes down what has changed, so that a restart gives no vault its share again.
func (a *account) save(x index) (err error) {
	a.store.room.mu.Lock()
	numbers := map[string]int64{aboutSize: a.size}
	for u, n := range a.spent {
		numbers[fmt.Sprint(aboutSpent, u)] = n
	}
	a.store.room.mu.Unlock()
	for name, n := range numbers {
		if x.number(name) != n {
			err = errors.Join(err, x.putNumber(name, n))
		}
	}
	return err
}

// add changes the size. The caller holds room.mu, as for capacity, left, fitsReserve and share.
func (a *account) add(n int64) {
	a.size += n
	a.store.room.total += n
}

// capacity returns the bytes of all ledgers that bound this one. The limit is against invented vaults:
// ledgers never shrink, so it would stop an old vault's backups on a disk with room.
//
// SPEC: The capacity does not bind a ledger that is older than this limit, or was rebuilt
func (a *account) capacity() int64 {
	cfg := a.store.cfg
	if _, listed := cfg.Allowed(a.vault); listed {
		return math.MaxInt64
	}
	if !a.capped {
		return cfg.byMemory()
	}
	return min(cfg.Capacity(), cfg.byMemory())
}

// byMemory returns the bytes of ledgers whose segments fit into memory: see Store.Custody.
//
// SPEC: The node's memory binds every unlisted ledger as a capacity of twice its size would
func (c Config) byMemory() int64 {
	if c.Memory <= 0 {
		return math.MaxInt64
	}
	return ledgerPerMemory * c.Memory
}

// onDisk returns what the disk has left for this ledger. Small files use up its inodes long before its blocks.
func (a *account) onDisk() int64 {
	cfg := a.store.cfg
	if _, listed := cfg.Allowed(a.vault); listed || cfg.ByInodes == nil {
		return cfg.Free()
	}
	return min(cfg.Free(), cfg.ByInodes())
}

// left returns by how much the ledger may grow freely: on the disk, and within the capacity.
func (a *account) left() (disk, allowed int64) {
	cfg, r := a.store.cfg, &a.store.room
	capacity := a.capacity()
	disk = min(a.onDisk()-cfg.Reserve, cfg.Free()-r.total/sparePart) - r.writing
	return disk, capacity - capacity/sparePart - r.total
}

// fitsReserve reports whether bytes may come out of the half of the reserve that is not divided. Shards
// fill a disk up to the reserve, and among many vaults no share would hold the release that frees it.
//
// SPEC: All but devices' entries and placements may use the disk down to 32 MiB first
func (a *account) fitsReserve(u use, size, allowed int64) bool {
	cfg := a.store.cfg
	return u != forOther && size <= min(allowed, a.onDisk()-a.store.room.writing-cfg.Reserve/2)
}

// scarce reports whether an unlisted ledger has to pay from its share even for what was admitted earlier.
// A stranger could have any amount admitted while there is room, and claim the rest once shards fill the disk.
func (a *account) scarce() bool {
	cfg, r := a.store.cfg, &a.store.room
	r.mu.Lock()
	defer r.mu.Unlock()
	_, listed := cfg.Allowed(a.vault)
	return !listed && a.onDisk()-r.writing < cfg.Reserve/2
}

// free returns the bytes that are left for this ledger, by which a device's entries are bounded. Others can
// use up the capacity: some of it always counts, or no device would get as far as its share.
//
// SPEC: a 64th of the capacity always counts as left
func (a *account) free() int64 {
	a.store.room.mu.Lock()
	defer a.store.room.mu.Unlock()
	_, allowed := a.left()
	return min(a.store.cfg.Free(), max(allowed, a.capacity()/sparePart/laneShare))
}

// Fullest returns the bytes of one ledger and seven eighths of its quota, or the same of all ledgers and
// the capacity: whichever is fuller. It is for warnings, and counts ledgers that neither binds.
func (s *Store) Fullest() (used, most int64) {
	s.room.mu.Lock()
	defer s.room.mu.Unlock()
	capacity := min(s.cfg.Capacity(), s.cfg.byMemory())
	used, most = s.room.total, capacity-capacity/sparePart
	for id, a := range s.room.accounts {
		quota, _ := s.cfg.Allowed(id)
		if quota -= quota / sparePart; float64(a.size)*float64(most) > float64(used)*float64(quota) {
			used, most = a.size, quota
		}
	}
	return used, most
}

// share returns what the ledger may add once it cannot grow freely, if size is added next. Vaults can
// change networks, so the shares that they spend one after another may add up to more than the whole.
//
// SPEC: Listed vaults share half of it; networks get equal parts of the remainder
//
// SPEC: Beside a listed vault and below 16 MiB, no other gets more than an equal part of 8 MiB
func (a *account) share(size int64) int64 {
	cfg, r := a.store.cfg, &a.store.room
	if now := cfg.Now(); r.among == nil || now.Sub(r.divided).Abs() > sharesLast {
		vaults := slices.Collect(maps.Keys(r.accounts))
		r.among, r.divided = divide(cfg, vaults), now
		r.listed = slices.ContainsFunc(vaults, func(id ident.CID) bool {
			_, listed := cfg.Allowed(id)
			return listed
		})
	}
	_, listed := cfg.Allowed(a.vault)
	among, kept := r.among[a.vault]
	if !kept && !listed {
		return 0 // new vaults would make the others' shares smaller without end
	}
	if !kept {
		among = 2 * int64(len(r.accounts)+1)
	}
	free := a.onDisk()
	share := min(max(free, cfg.Reserve/2), a.capacity()/sparePart) / among
	if r.listed && !listed && free-r.writing-size < cfg.Reserve/4 {
		return min(share, cfg.Reserve/8/int64(len(r.accounts)))
	}
	return share
}

// divide says of each vault how many parts like its own make the whole.
func divide(cfg Config, vaults []ident.CID) map[ident.CID]int64 {
	var listed, others []ident.CID
	for _, id := range vaults {
		if _, ok := cfg.Allowed(id); ok {
			listed = append(listed, id)
		} else {
			others = append(others, id)
		}
	}
	halves := min(len(listed), 1) + min(len(others), 1)
	among := make(map[ident.CID]int64, len(vaults))
	for _, id := range listed {
		among[id] = int64(halves * len(listed))
	}
	networks, err := cfg.BySource(others)
	if err != nil {
		networks = map[string][]ident.CID{"": others}
	}
	for _, group := range networks {
		for _, id := range group {
			among[id] = int64(halves * len(networks) * len(group))
		}
	}
	return among
}

// take admits bytes, or returns ErrFull. Refund is called, once, if they are not stored after all.
// A negative size is counted too: else a peer could raise the count by long and short values in turn.
func (a *account) take(p payer, size int64) (refund func(), err error) {
	if size == 0 {
		return func() {}, nil
	}
	mu := &a.store.room.mu
	mu.Lock()
	defer mu.Unlock()
	if size < 0 {
		freed := min(-size, a.size)
		a.add(-freed)
		return func() {
			mu.Lock()
			defer mu.Unlock()
			a.add(freed)
		}, nil
	}
	disk, allowed := a.left()
	shared := size > min(disk, allowed) && p.use != forUpkeep && !a.fitsReserve(p.use, size, allowed)
	if shared {
		left := a.share(size)/8*p.use.eighths() - a.spent[p.use] - size
		if left < 0 || (a.signed[p]+size)/signerShare > left {
			lacks := "its disk is nearly full"
			if size > allowed {
				lacks = "the node's capacity is nearly used up; its operator can list the vault"
			}
			full := ErrFull
			if left >= 0 && size/signerShare <= left {
				full = ErrSignerFull
			}
			return nil, fmt.Errorf("%w: no space for %s: %s", full, p.use, lacks)
		}
		if a.signed == nil {
			a.signed = map[payer]int64{}
		}
		a.spent[p.use] += size
		a.signed[p] += size
	} else if size <= min(disk, allowed) {
		a.spent, a.signed = [forUpkeep]int64{}, nil
	}
	a.add(size)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		a.add(-min(size, a.size))
		if shared && a.signed[p] >= size {
			a.spent[p.use] -= size
			a.signed[p] -= size
		}
	}, nil
}
