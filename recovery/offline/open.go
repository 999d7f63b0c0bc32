package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/recovery/disks"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/guardian"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// Config says which vault to read, and from where.
type Config struct {
	Disks *disks.Set
	Vault ident.CID // zero: the only one that the key opens

	Entropy seal.Entropy            // the root secret, unless there are Shares
	Shares  []guardian.Contribution // what guardians bring

	// Offsite says that the disks are an off-site copy, which ends at a commit and never has open logs.
	Offsite bool
	// Branch is the start of the ID of an entry whose branch is read; empty for the main one.
	Branch string
	// Awaited, if set, reports whether a segment is not on the disks yet, and seems whole where they fetch it from.
	Awaited func(segment ident.CID) bool
	// Unarrived are snapshots that the copy has begun to receive, and that its download has left out. They are signs of a loss.
	Unarrived []Snapshot

	Scratch string // folder for the index of chunks, which is removed at the end

	AllKeys bool          // try every key that rotations can have made, which is slow
	Budget  *disks.Budget // for finding snapshots and chunks in damaged segments; files are mended without one
}

// Vault is what the disks have of one vault. The caller closes it.
type Vault struct {
	ID        ident.CID
	Snapshots []Snapshot // oldest first; with tag records and bucket commits
	Findings  Findings
	Fork      branch.Fork // zero for members' disks that agree

	wanted   catalog.Filter // see Narrow
	cfg      Config
	charters charters
	owner    ident.PublicKey
	keys     seal.Keys
	ids      []seal.Identity
	shelf    *disks.Shelf // under Config.Budget
	content  *disks.Shelf // for the chunks of snapshots
	chunks   *chunkIndex
	devices  map[ident.PublicKey]*device
	entries  map[ident.CID]*entry
	signed   map[ident.CID]bool         // the snapshots that were found, by their own CIDs
	recent   map[ident.CID]*ledger.Link // entries from databases
	bodies   bodies
	released map[segmentTag]bool
	short    shortSegments
	byID     map[ident.CID]int // indexes into Snapshots
	byRoot   map[seal.ChunkID][]int

	preferred atomic.Pointer[preference] // see Prefer

	allCharters *branch.Charters // also those of other branches
	certified   []*entry         // also the owner's

	looseLogs         map[ident.CID]logID    // closed logs that no certified entry names
	damaged           []ident.CID            // the entries of Findings.Damaged
	unneeded          map[ident.CID]bool     // entries that were released beyond doubt or are the owner's
	databases         map[*disks.Volume]bool // the volumes in whose databases a certified entry of this vault was found
	begun             time.Time              // of the owner's earliest entry
	leftovers         leftovers
	disputed          map[segmentTag]bool // released segments with an undo that cannot be verified
	unreadDeletions   int                 // releases whose certificate or request cannot be read
	absentBeforeHolds int                 // holds that follow an entry which no disk has
	suspect           int                 // the segments of Findings.Unexplained that are not leftovers
}

// Findings say how much of the vault's history the disks show.
type Findings struct {
	Members     int  // of the newest charter; 0 if no charter is intact
	Ledgers     int  // volumes with ledger files of this vault
	ShardFiles  int  // of this vault
	Segments    int  // that these belong to
	Damaged     int  // entries of which no volume has a readable file
	Gaps        int  // entries that are absent below a later one
	Unexplained int  // segments that no entry names and that have too few shards to be read
	Unclaimed   int  // readable data segments of no snapshot, unless they are known to be leftovers
	Locked      int  // of Foreign: no key that was tried opens them
	Foreign     int  // snapshots that no device of the vault has signed
	BrokenChain bool // there is a later charter whose certificate cannot be verified
	Unvouched   bool // neither a charter nor a share code shows that the root secret is this vault's
}

// Open finds the vault and its snapshots. It reads the ledger files, the names of the shard files, and the
// last bytes of segments that no certified entry names. The vault can be read until ctx ends.
func Open(ctx context.Context, cfg Config) (*Vault, error) {
	all, err := unlock(ctx, cfg)
	if err != nil {
		return nil, err
	}
	for _, u := range all {
		v, err := load(ctx, cfg, u)
		if err != nil {
			return nil, err
		}
		// A salvaged salt is right if it opens something.
		if u.charters.chain.IsZero() && !slices.ContainsFunc(v.Snapshots, func(s Snapshot) bool { return s.Open }) {
			v.Close()
			continue
		}
		if v.Findings.Unvouched = u.charters.chain.IsZero() && cfg.onlyKeyFiles(); v.Findings.Unvouched {
			if err := v.unrivalled(ctx, all); err != nil {
				return nil, errors.Join(err, v.Close())
			}
		}
		return v, nil
	}
	return nil, ErrNoCharter
}

// Identify returns the vaults whose files Open would need. It reads only charters. Where the disks have
// none, or none with these guardians, as when they are copied one at a time, these are all that the user may mean.
func Identify(ctx context.Context, cfg Config) ([]ident.CID, error) {
	all, err := unlock(ctx, cfg)
	if errors.Is(err, ErrNoCharter) || ofAnotherCharter(err) || len(all) > 1 {
		return wanted(cfg)
	}
	if err != nil {
		return nil, err
	}
	return []ident.CID{all[0].vault}, nil
}

func load(ctx context.Context, cfg Config, u unlocked) (*Vault, error) {
	v := &Vault{
		ID: u.vault, cfg: cfg, charters: u.charters, owner: u.entropy.OwnerKey().Public(), keys: u.entropy.Keys(u.salt[:]),
		devices: map[ident.PublicKey]*device{}, entries: map[ident.CID]*entry{}, released: map[segmentTag]bool{},
		signed: map[ident.CID]bool{}, recent: map[ident.CID]*ledger.Link{},
		unneeded: map[ident.CID]bool{}, databases: map[*disks.Volume]bool{}, looseLogs: map[ident.CID]logID{},
	}
	v.Prefer(nil)
	v.findRivalCharters()
	everyBranch := u
	for _, chain := range v.allCharters.Chains() {
		everyBranch.charters.signed = append(slices.Clip(everyBranch.charters.signed), chain.Current())
	}
	var err error
	if v.ids, err = identities(everyBranch, cfg.AllKeys); err != nil {
		return nil, err
	}
	if n := len(u.charters.signed); n > 0 {
		v.Findings.Members, v.Findings.BrokenChain = len(u.charters.signed[n-1].Members), n > u.charters.chain.Len()
	}
	v.shelf = cfg.Disks.Shelf(ctx, v.ID, v.descriptor).Limit(cfg.Budget)
	v.content = cfg.Disks.Shelf(ctx, v.ID, v.descriptor)
	at := index.Config{Dir: cfg.Scratch, Vault: v.ID}
	rand.Read(at.Key[:])
	v.chunks = newChunkIndex(ctx, v, index.Temporary(at))
	v.readEntries(ctx)
	if err := v.chooseBranch(); err != nil && ctx.Err() == nil {
		return nil, errors.Join(err, v.Close())
	}
	v.dropDamagedLedgers()
	v.leftovers = v.findLeftovers()
	released := v.readReleases(ctx)
	v.order(v.findOrphans(ctx), released)
	v.chunks.expect(v.Snapshots)
	if err := ctx.Err(); err != nil {
		return nil, errors.Join(fmt.Errorf("read the disks: %w", err), v.Close())
	}
	return v, nil
}

// Close removes the index of chunks.
func (v *Vault) Close() error { return v.chunks.close() }

// CheckChunk is for restorer.Options.
func (v *Vault) CheckChunk(kind seal.Kind, id seal.ChunkID, plain []byte) error {
	return v.keys.Check(kind, id, plain)
}

// ChunkKeys is for restorer.Options.Reuse.
func (v *Vault) ChunkKeys() *seal.Keys { return &v.keys }

func (v *Vault) readerConfig(shelf *disks.Shelf, count *object.Counters) object.ReaderConfig {
	return shelf.Attach(object.ReaderConfig{Keys: v.keys, Identities: v.ids, Counters: count})
}

// spareIdentities is how many identities after the newest charter's are tried: the disks may have shards
// of a time from which they have no charter.
const spareIdentities = 32

// identities returns those that the charters name, the newest first, and then the spare ones.
func identities(u unlocked, all bool) ([]seal.Identity, error) {
	spare := spareIdentities
	if all {
		spare = 2 * ledger.MaxCharters
	}
	named := map[int64]bool{}
	for _, c := range u.charters.signed {
		named[c.Identity] = true
	}
	numbers := slices.Sorted(maps.Keys(named))
	slices.Reverse(numbers)
	next := uint64(1)
	if len(numbers) > 0 {
		next = uint64(numbers[0]) + 1
	}
	var ids []seal.Identity
	for i := range len(numbers) + spare {
		number := next + uint64(i-len(numbers))
		if i < len(numbers) {
			number = uint64(numbers[i])
		}
		id, err := u.entropy.Identity(u.salt[:], number)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// charter returns the charter that an object names, if it was in force in any branch.
func (v *Vault) charter(id ident.CID) (ledger.Charter, bool) { return v.allCharters.Of(id).At(id) }
