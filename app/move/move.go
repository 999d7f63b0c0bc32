package move

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/offsite/remote"
	"holdfast/recovery/download"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// ErrMayNotRead says that no profile of the vault on this machine has the keys for reading.
var ErrMayNotRead = errors.New("this machine may not read the vault")

// Config is what the program around a move decides.
type Config struct {
	Home    local.Home
	Options local.Options
	Program string // is recorded in the copies
	Jobs    string // holdfast.toml, which need not exist

	// Copy, if set, is read in the place of the old vault's nodes. See FindOfCopy.
	Copy *download.Copy
	// WholeCopy opens Copy again with all later uploads. It is nil unless Copy leaves those out.
	WholeCopy func(context.Context) (*download.Copy, error)
	// CopyAt is where Copy is read.
	CopyAt remote.Address
	// CopyAsOf is the time up to which it is read; zero for its newest state.
	CopyAsOf time.Time
	// Branch names the branch of Copy whose rules and buckets are taken; empty for the main one.
	Branch string
	// OtherBranch says what becomes of the snapshots of the others.
	OtherBranch Answer

	// NoRoomCheck carries everything, whatever room the nodes have.
	NoRoomCheck bool

	// Review is shown what each pass has found, before it carries anything. It calls Create unless Created is true.
	// It shows the new kit. Its error ends the move.
	Review func(context.Context, Survey) error
	// BackUp runs this machine's jobs, and reports whether all have saved their files. It is called once, before the
	// history is carried, if the old vault has no quorum.
	BackUp func(context.Context) (saved bool)
	// Short is asked before anything stays behind for lack of room. Its error ends the move.
	Short func(context.Context, Shortage) error
	// Accept is called before the switch with a result that is not Proven. Its error ends the move.
	Accept func(context.Context, Result) error
	// Carrying runs the copy of the snapshots, so that it can show the progress.
	Carrying func(context.Context, *vault.Session, func(backuprun.Backup) error) error
	// Fetching is given a count of the bytes that a long step has received. End is called after the step.
	Fetching func(ctx context.Context, received func() int64) (end func())
	// Events is told what the move does and finds.
	Events func(Event)
}

// Move is the move of one vault. Its caller holds setup.Lock from Find on, unless Review ends the first pass.
type Move struct {
	Config
	Note

	fresh []string // names in Leave and Skip that no pass has found yet
	last  mark     // of the source at the last pass of this run

	told map[string]bool // the warnings of keepClosed that this run has given

	noted    bool      // this run has noted the old machines' settings
	backedUp bool      // it has called BackUp
	unsaved  bool      // and a job has failed
	accepted *Shortage // by Short
}

// Find returns the move that a name or ID means, which may be finished, or else a new one. It changes nothing.
// With again, a finished move gives way to a new one.
func Find(c Config, ref string, again bool) (*Move, error) {
	all, err := notes(c.Home)
	if err != nil {
		return nil, err
	}
	ref = typed.Plain(ref)
	name, unknown := movedName(c.Home, ref)
	p, _ := c.Home.Load(name) // without a profile, no note has its vault
	for _, n := range all {
		// An interruption may have left both vaults in use, or between two names.
		interrupted := n.Stage != Moved && (ref == n.Name || ref == "" && (unknown != nil || n.Stage == Switching))
		if !interrupted && (!p.Vault.Defined() || p.Vault != n.Old && p.Vault != n.New || n.Stage == Moved && again) {
			continue
		}
		if n.Stage == Switching && has(c.Home, n.Name, n.Old) { // the old vault may have taken writes since
			n.Stage = Copying
		}
		return &Move{Config: c, Note: n}, nil
	}
	if unknown != nil {
		return nil, unknown
	}
	p, err = c.Home.Load(name)
	return &Move{Config: c, Note: Note{Stage: Copying, Name: name, Old: p.Vault, NewName: freeName(c.Home, name, oldvault.NewSuffix)}}, err
}

// movedName returns the name that the new vault is to take. Of several profiles of one vault, as after a recovery,
// it is the first that may write: jobs and services use that one.
func movedName(h local.Home, ref string) (string, error) {
	name, err := h.Find(ref)
	inUse, _ := h.Names() // Find has reported a folder that cannot be listed
	inUse = slices.DeleteFunc(inUse, h.IsAside)
	if err != nil && (ref != "" || len(inUse) == 0) {
		return "", err
	}
	named, _ := h.Load(cmp.Or(name, cmp.Or(inUse...))) // the caller reports a damaged profile
	same := slices.DeleteFunc(slices.Clone(inUse), func(other string) bool { return !has(h, other, named.Vault) })
	if err != nil && len(same) < len(inUse) {
		return "", err
	}
	for _, other := range slices.Concat([]string{named.Name}, same) {
		p, _ := h.Load(other) // it has just been loaded
		if g, err := ledger.ReadGrant(p.Grant); err == nil && g.Rights.CanAppend() {
			return other, nil
		}
	}
	return cmp.Or(name, named.Name), nil
}

// Choose adds to what stays behind, for this run and all later ones. Leave names strict holds by their snapshots' IDs,
// and locks as BUCKET or BUCKET/PREFIX; their data is carried. Skip names snapshots, buckets and held states that are not carried.
func (m *Move) Choose(leave, skip []string) {
	add := func(list *[]string, names []string) {
		for _, name := range names {
			if !slices.Contains(*list, name) {
				*list, m.fresh = append(*list, name), append(m.fresh, name)
			}
		}
	}
	add(&m.Leave, leave)
	add(&m.Skip, skip)
}

// Finish carries everything, and switches this machine. It can be repeated after any interruption. It returns what
// the switch has left for a person to do.
//
// SPEC: The last pass runs while this machine can write neither backups nor buckets to the old vault.
func (m *Move) Finish(ctx context.Context) (undone []string, err error) {
	accepted := m.Result
	if m.Stage == Copying {
		if err := m.Pass(ctx); err != nil {
			return nil, err
		}
		if err := m.accept(ctx, Result{}); err != nil {
			return nil, err
		}
		accepted = m.Result
	}
	if m.backedUp { // a job may be writing to the new vault, and ends by itself
		m.Options.Wait = max(m.Options.Wait, jobsEnd)
	}
	defer m.noteMargin(ctx) // once the writers run again
	pause, err := m.pauseWriters(ctx)
	defer func() { undone = append(undone, m.resume(context.WithoutCancel(ctx), pause)...) }()
	if err == nil && m.Stage == Copying {
		if err = m.Pass(ctx); err == nil {
			err = m.accept(ctx, accepted)
		}
	}
	if err != nil {
		return nil, err
	}
	return m.switchOver(ctx, pause)
}

// accept asks about a result that is worse than one which was accepted before.
func (m *Move) accept(ctx context.Context, before Result) error {
	r := m.Result
	if r.Lost > before.Lost || slices.ContainsFunc(r.Doubts, func(d string) bool { return !slices.Contains(before.Doubts, d) }) {
		return m.Accept(ctx, r)
	}
	return nil
}

// readers lists the profiles of the old vault that have keys for reading, those with the newest key first.
func (m *Move) readers() []string {
	keys := func(name string) int {
		p, _ := m.Home.Load(name) // one that cannot be loaded has no keys
		return len(p.Identities)
	}
	names := slices.DeleteFunc(m.profiles(), func(name string) bool { return keys(name) == 0 })
	slices.SortStableFunc(names, func(a, b string) int { return keys(b) - keys(a) })
	return names
}

// profiles lists this machine's names for the old vault, the moved one first.
func (m *Move) profiles() []string {
	names, _ := m.Home.Names() // Find has reported a folder that cannot be listed
	names = slices.Concat([]string{m.Name}, slices.DeleteFunc(names, func(name string) bool { return name == m.Name }))
	return slices.DeleteFunc(names, func(name string) bool { return !has(m.Home, name, m.Old) })
}
