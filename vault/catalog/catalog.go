package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/vault/content"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Catalog lists, selects and opens a vault's snapshots, as of the last Sync.
type Catalog struct {
	*replica.Replica
	content  *content.Fetcher
	mostBulk int // bytes; see tooBulky

	records     syncmap.Map // entry -> openedRecord
	toldRecords syncmap.Map // the tag records and foreign snapshots that a warning has named

	finding sync.Mutex // held while a list uses FindForeign
}

// New returns the Catalog of an open vault.
func New(rep *replica.Replica, c *content.Fetcher) *Catalog {
	return &Catalog{Replica: rep, content: c, mostBulk: mostBulk}
}

// Snapshot is a certified snapshot as this machine can show it.
type Snapshot struct {
	Link   history.Link
	Device string            // the lane's name
	Open   bool              // this device can read what follows
	Info   snapshot.Snapshot // zero unless Open
	Closed error             // why it is not Open

	Forgotten bool // its deletion has passed; it is listed only through Filter.Also

	// TagDoubt is an ErrTagsUnknown if a record that may change Info.Tags cannot be read. Lists apply
	// tag records; Open does not.
	TagDoubt error

	// Previous is the last complete backup of the same lane and source before this one that is not deleted.
	// It is zero for a carried snapshot, and for one that was opened by its ID.
	Previous ident.CID

	// Bucket names the bucket for which the Snapshot stands in. It is in no ledger then, and its ID means nothing.
	Bucket string
	// Doubt says why a bucket may lack writes that were acknowledged.
	Doubt error

	own   bool            // it is carried or made by this device
	maker ident.PublicKey // see Maker; zero for its lane

	lookAlike bool // it is listed for a path that only looks like its own

	losses []Loss // see Examiner.Marked

	newer   error // why it may not be the latest, if it was chosen as that
	objects int   // from put, if Info is brief
	unread  int64 // Info.Stats.Unread, if Info is brief
}

// ID is the name by which people call it.
func (s Snapshot) ID() string { return s.Link.CID.Hex() }

// Filter chooses snapshots.
type Filter struct {
	Devices            []string // names or keys, as FindDevice reads them
	Hosts, Paths, Tags []string
	Objects            bool // what `put` has stored, too
	TagRecords         bool // with Objects: the entries that change tags, and bucket commits, too
	// Holds is a path that is to be read. Latest passes over snapshots whose sources cannot
	// hold it, if there are others. Resolve warns of the flaws at that path.
	Holds string
	// At, unless zero, leaves out what stands for a later time; see Snapshot.When.
	At time.Time
	// Also are deleted snapshots that count as if they were listed.
	Also map[ident.CID]bool
	// Brief keeps only Root and Carried of each Info, so that a list of any snapshots fits into memory.
	Brief bool
	// MakersOnly leaves out what this device has carried for others that Devices does not name.
	MakersOnly bool

	prefix string             // of the ID: no other snapshot is fetched or opened
	only   map[ident.CID]bool // unless nil, no other entry is listed
}

// What can be wrong when a snapshot is named.
var (
	ErrNoSnapshot     = errkind.New(errkind.NotFound, "no such snapshot")
	ErrManySnapshots  = errkind.New(errkind.Invalid, "several snapshot IDs have that prefix")
	errNothingMatches = errors.New("no snapshot matches")
	errAllDeleted     = errors.New("every snapshot was deleted; holdfast status says whether they can be brought back")
	// ErrOnlyPartial says that there are only checkpoints, which have to be named.
	ErrOnlyPartial = errkind.New(errkind.NotFound, "there are only partial snapshots, of backups that were not finished")
)

// looksInside reports whether only an open snapshot can match.
func (f Filter) looksInside() bool { return len(f.Hosts)+len(f.Paths)+len(f.Tags) > 0 }

// matches reports whether a snapshot has one of the hosts, all of the paths and one
// of the tag lists (a list like "a,b" wants all of its tags, and "" a snapshot without any).
func (f Filter) matches(s Snapshot) bool {
	if !f.Objects && s.Info.Object.Defined() {
		return false
	}
	if !f.looksInside() || !s.Open {
		return !f.looksInside()
	}
	if len(f.Hosts) > 0 && !typed.HasName(f.Hosts, s.Info.Host) {
		return false
	}
	if slices.ContainsFunc(f.Paths, func(p string) bool { return !s.hasPath(p) && !s.showsPath(p) }) {
		return false
	}
	return len(f.Tags) == 0 || slices.ContainsFunc(f.Tags, func(list string) bool {
		if list == "" {
			return len(s.Info.Tags) == 0
		}
		tags := typed.Names(list)
		return len(tags) > 0 && !slices.ContainsFunc(tags, func(tag string) bool { return !typed.HasName(s.Info.Tags, tag) })
	})
}

// Snapshots lists what the vault holds, oldest first, as of the last Sync. What a
// certified release has forgotten is not in it: its bytes are going, or are gone. What
// cannot be opened is in it and says why; whether a filter for hosts, paths or tags means
// it, nobody can see, and a warning counts what is left out for that.
func (cat *Catalog) Snapshots(ctx context.Context, f Filter) ([]Snapshot, error) {
	all, closed, err := cat.list(ctx, f)
	if err == nil && f.looksInside() && len(cat.Profile.Identities) > 0 {
		cat.warnClosed(closed)
	}
	return all, err
}

// warnClosed counts the closed snapshots that a choice has left out, if there are any.
func (cat *Catalog) warnClosed(closed []Snapshot) {
	if n := len(closed); n > 0 {
		last := closed[n-1]
		cat.Warn("snapshots that this machine cannot open may also match: %d in all, the last %.8s of device %s (%v)", n, last.ID(), last.Device, last.Closed)
	}
}

// list returns the snapshots that match, oldest first, and the closed ones of the same
// devices, whether they match or not, lane by lane.
func (cat *Catalog) list(ctx context.Context, f Filter) (all, closed []Snapshot, err error) {
	lanes, err := cat.lanesNamed(f.Devices)
	if err != nil {
		return nil, nil, err
	}
	tags, err := cat.tagBook(ctx, f)
	if err != nil {
		return nil, nil, err
	}
	for _, lane := range lanes {
		some, unopened, err := cat.listLane(ctx, lane, f, tags)
		if err != nil {
			return nil, nil, err
		}
		all, closed = append(all, some...), append(closed, unopened...)
	}
	if all, err = cat.followMakers(ctx, all, lanes, f, tags); err != nil {
		return nil, nil, err
	}
	all = withoutLookAlikes(all)
	if err := f.checkPaths(all); err != nil {
		return nil, nil, err
	}
	for i := range all {
		err := cat.ProveTime(ctx, &all[i].Link)
		if err != nil && endsList(ctx, err) {
			return nil, nil, err
		}
		if err != nil { // without a time it is never the newest, nor too old to keep
			all[i] = Snapshot{Link: all[i].Link, Device: all[i].Device, Closed: err}
			closed = append(closed, all[i])
		}
	}
	if !f.At.IsZero() {
		for i := range closed { // one whose time stays unknown may match
			if err := cat.ProveTime(ctx, &closed[i].Link); err != nil && endsList(ctx, err) {
				return nil, nil, err
			}
		}
		later := func(s Snapshot) bool { return s.When().After(f.At) }
		all, closed = asOf(slices.DeleteFunc(all, later), f.At), slices.DeleteFunc(closed, later)
	}
	slices.SortStableFunc(all, byTime)
	return all, closed, nil
}

// listLane is list for one lane, by height and without times.
func (cat *Catalog) listLane(ctx context.Context, lane ident.PublicKey, f Filter, tags tagBook) (all, closed []Snapshot, err error) {
	var before *opened
	if f.prefix == "" && f.only == nil {
		before = cat.loadOpened(lane)
		defer before.save(cat.Releases.IsForgotten)
	}
	if len(cat.Profile.Identities) > 0 {
		cat.FetchBodies(ctx, slices.DeleteFunc(slices.Clone(cat.History.Lanes[lane]), func(l history.Link) bool {
			_, known := before.get(l.CID)
			return known || cat.hides(f, l.CID) || !l.IsSnapshot() && !f.TagRecords
		}))
	}
	kept, last := 0, map[[16]byte]ident.CID{}
	for _, l := range cat.History.Lanes[lane] {
		if l.Entry.Kind != ledger.KindSnapshot || cat.hides(f, l.CID) || !l.IsSnapshot() && !f.TagRecords {
			continue
		}
		snap, err := cat.openAfter(ctx, l, kept, before)
		if err != nil {
			return nil, nil, err
		}
		snap.Forgotten = cat.Releases.IsForgotten(l.CID)
		if !snap.Open {
			closed = append(closed, snap)
		}
		if snap.Open && snap.Info.Carried == nil && f.prefix == "" && f.only == nil {
			if snap.Previous = last[l.Entry.Source]; !snap.Info.Partial {
				last[l.Entry.Source] = l.CID
			}
		}
		if snap.relayed() {
			if err := cat.ProveTime(ctx, &snap.Link); err != nil {
				snap.TagDoubt = fmt.Errorf("%w: %w", ErrTagsUnknown, err)
			}
		}
		tags.apply(&snap)
		if !f.matches(snap) {
			continue
		}
		snap.lookAlike = slices.ContainsFunc(f.Paths, func(p string) bool { return !snap.hasPath(p) })
		if f.Brief {
			snap = snap.brief()
		}
		all, kept = append(all, snap), kept+snap.bulk()
	}
	return all, closed, nil
}

// lanesNamed returns the lanes of some devices; of all for none.
func (cat *Catalog) lanesNamed(devices []string) ([]ident.PublicKey, error) {
	if len(devices) == 0 {
		return cat.DeviceLanes(), nil
	}
	var out []ident.PublicKey
	for _, ref := range devices {
		d, err := cat.FindDevice(ref)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(out, d.Grant.Device) {
			out = append(out, d.Grant.Device)
		}
	}
	return out, nil
}

// MinPrefix is the shortest beginning of an ID that names a snapshot.
const MinPrefix = 4

// Resolve finds one snapshot: by the beginning of its ID, or "latest", the newest
// complete one among those that match the filter, of one device.
func (cat *Catalog) Resolve(ctx context.Context, ref string, f Filter) (Snapshot, error) {
	ref = typed.Ref(ref)
	if f.Objects = ref != Latest; f.Objects {
		f.prefix = typed.Ref(ref) // however much a stolen device has added, it is not in the way
	}
	all, closed, err := cat.list(ctx, f)
	if err != nil {
		return Snapshot{}, err
	}
	if ref == Latest {
		foreign := cat.foreignAmong(all)
		f.Holds = cat.spelled(all, f.Holds)
		snap, err := cat.trustedLatest(holding(cat.withoutLinks(ctx, all, f.Holds), f.Holds), closed, f, foreign)
		if err == nil {
			err = cat.checkLaterRivals(ctx, snap, f)
		}
		if errors.Is(err, ErrNoSnapshot) {
			err = poll.Absent("a snapshot that matches", f.explainTime(err), cat.doubtAmong(closed))
		}
		if err == nil {
			cat.WarnFlaws(ctx, snap, snap.SpellBySources(cmp.Or(f.Holds, "/")))
		}
		snap.newer = cat.Doubt()
		return snap, err
	}
	snap, err := Named(all, ref)
	if err == nil && f.Holds != "" { // naming it is consent, and still gets the warning
		cat.WarnFlaws(ctx, snap, snap.SpellBySources(f.Holds))
	} else if err == nil {
		cat.warnForeign(snap)
	}
	if errors.Is(err, ErrNoSnapshot) && len(ref) >= MinPrefix {
		err = cat.missing(ref)
	}
	return snap, err
}

// explainTime adds the filter's time to ErrNoSnapshot.
func (f Filter) explainTime(err error) error {
	if f.At.IsZero() || !errors.Is(err, ErrNoSnapshot) {
		return err
	}
	return fmt.Errorf("%w (up to %s)", err, typed.FormatTime(f.At))
}

// missing says why there is no snapshot of a name.
func (cat *Catalog) missing(ref string) error {
	for entry, requests := range cat.Releases.Forgotten {
		if strings.HasPrefix(entry.Hex(), strings.ToLower(ref)) {
			return fmt.Errorf("%w: %s was deleted by request %.8s; holdfast trash list says whether it can be brought back", ErrNoSnapshot, ref, requests[0].Hex())
		}
	}
	return poll.Absent("snapshot "+ref, fmt.Errorf("%w: %s", ErrNoSnapshot, ref), cat.Doubt())
}

// doubtAmong says why a search may have missed something, given the snapshots that it could not open.
func (cat *Catalog) doubtAmong(closed []Snapshot) error {
	for _, snap := range closed {
		if errors.Is(snap.Closed, poll.ErrNetwork) {
			return fmt.Errorf("snapshot %.8s cannot be read: %w", snap.ID(), snap.Closed)
		}
	}
	return cat.Doubt()
}

// Absence returns the error for a path that a snapshot was found not to have. That is no answer if the snapshot stands for
// the latest one, and newer ones may be hidden. Other errors pass unchanged.
func (s Snapshot) Absence(err error) error {
	if !errors.Is(err, snapshot.ErrNotFound) {
		return err
	}
	return poll.Absent(fmt.Sprintf("the path is not in snapshot %.8s, which may not be the latest", s.ID()), err, s.newer)
}
