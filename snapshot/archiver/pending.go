package archiver

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/ignorefile"
)

// pendingDir is a directory whose nodes become known out of order, because files
// are read in parallel, and are written in order. When the walk has left it and
// its last node is known, it becomes a tree object, and its own node known to its
// parent: so no goroutine waits for a directory.
type pendingDir struct {
	run    *archiving
	path   string // in the snapshot
	level  int
	parent *pendingDir
	slot   *slot    // its place in the parent; nil for the root
	source *sources // the given path that it belongs to, or is on the way to
	origin *origin  // the nearest at or above it; nil if there is none

	dev     filesys.Identity // of the directory itself, once the walk is in it
	ghosts  []string         // the walk's: names that were listed and not found
	mounted bool             // the walk's: another file system begins with it
	wanted  bool             // the walk's: it holds a name that is not excluded
	filled  bool             // the walk's: it holds a file that is not empty and not left out, there or below
	obscure bool             // the walk's: something in it could not be examined, there or below
	isTaken bool             // the walk's: it was listed, and no marker file leaves its content out

	ignoring   *ignorefile.Rules // the walk's: of the ignore files in it and above it
	ignoreFile string            // the walk's: the name of its own, if that applies

	unwritten int // the walk's: see fillLater

	journaled map[string]*journaled // the walk's: by name; nil in a folder without journals

	earlier        *logCursor      // the walk's: the folder in the pass before; nil if there is none
	databaseIsKept map[string]bool // the walk's: see noteDatabases

	listed *listedFolder // set by the walk before it visits a name; nil if the folder is not listed
	set    *fileSet      // that it is part of, set at the same time; may be nil
	mixed  atomic.Bool   // see Node.Mixed

	isAside bool // see setsAside; set before it is listed

	entered  snapshot.Time // no later change on a local disk has an earlier stamp
	restless atomic.Bool   // the opposite of loggedFolder.Rested
	onShare  atomic.Bool   // see loggedFolder.OnShare

	mu     sync.Mutex
	record loggedFolder // of what writer has stored
	logged spooled      // where the log has record, once the folder is complete
	writer snapshot.DirWriter
	queue  []*slot // in the order of names
	left   bool    // the walk has left it
	id     seal.ChunkID

	compared, unchanged int // nodes; see compare
}

// slot is the place of one node in its directory.
type slot struct {
	node  snapshot.Node
	old   *snapshot.Node // the same path in Options.Compare; nil if there is none
	known bool
	keep  bool        // false: there is no such node after all
	way   bool        // it does not count as found: a directory on the way to what was given
	dir   *pendingDir // of a directory; nil for others
	given *sources    // of a file that was given; nil for others

	recent bool // see loggedFolder.Recent
	number loggedNumber

	onlyQueued bool // nothing but the queue refers to it, so it is spare once it is written
}

// spareSlots are zero. An unchanged backup would otherwise leave more garbage in slots than in anything else.
var spareSlots = sync.Pool{New: func() any { return new(slot) }}

// newPendingDir begins the root, or with a node the directory of that node.
func newPendingDir(run *archiving, parent *pendingDir, n snapshot.Node) *pendingDir {
	d := &pendingDir{run: run, parent: parent, writer: snapshot.NewDirWriter(run.sink), entered: snapshot.TimeOf(stampFloor())}
	d.logParts()
	if parent != nil {
		d.path = parent.path + "/" + string(n.Name)
		d.level = parent.level + 1
		d.source, d.origin = parent.source, parent.origin
		d.set, d.earlier = parent.set, parent.earlier.enter(string(n.Name))
		d.isAside = parent.setsAside(string(n.Name), snapshot.Dir)
		d.slot = parent.reserveDir(&slot{node: n, dir: d})
		parent.handOver()
	}
	return d
}

// logParts has the directory's tree objects kept in the run's log, if it has one.
func (d *pendingDir) logParts() {
	if log := d.run.log; log != nil {
		d.writer.OnStore(func(object []byte) { d.record.Parts = append(d.record.Parts, log.spool.add(object)) })
	}
}

// expect makes room for about so many nodes.
func (d *pendingDir) expect(nodes int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writer.Expect(nodes)
	d.queue = slices.Grow(d.queue, min(nodes, mostUnwritten))
	d.record.Numbers = slices.Grow(d.record.Numbers, nodes*loggedNumberSize)
}

// reserve takes the next place in the order of names. The walk calls it, and
// waits here while too many nodes wait for an earlier one.
func (d *pendingDir) reserve(ctx context.Context) *slot {
	d.run.enterWindow(ctx)
	return d.reserveDir(spareSlots.Get().(*slot))
}

// enterWindow counts one more waiting node. The first select is much cheaper, and nearly always succeeds.
func (r *archiving) enterWindow(ctx context.Context) {
	select {
	case r.window <- struct{}{}:
		return
	default:
	}
	select {
	case r.window <- struct{}{}:
	case <-ctx.Done():
	}
}

// reserveDir is the same for a directory, which is counted as waiting only when
// the walk has left it: nothing waits for a directory that is being walked.
func (d *pendingDir) reserveDir(s *slot) *slot {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.queue = append(d.queue, s)
	return s
}

// fill makes a node known. A file counts for its source at once: a checkpoint has it even while an
// earlier one is still read.
func (d *pendingDir) fill(ctx context.Context, s *slot, n snapshot.Node) {
	d.hold(s, &n)
	d.settle(ctx, s, n, true)
}

func (d *pendingDir) hold(s *slot, n *snapshot.Node) {
	if n.Type == snapshot.File {
		cmp.Or(s.given, d.source).holds(n.Size)
	}
}

// drop says that there is no node.
func (d *pendingDir) drop(ctx context.Context, s *slot) { d.settle(ctx, s, snapshot.Node{}, false) }

// leave says that the walk has seen the whole directory.
func (d *pendingDir) leave(ctx context.Context) {
	d.earlier = nil
	d.ignoring = nil // compiled patterns can take megabytes, and hundreds of directories may wait for one slow file
	if d.slot != nil {
		d.run.enterWindow(ctx)
	}
	d.mu.Lock()
	d.left = true
	d.mu.Unlock()
	if !d.handOver() {
		d.advance(ctx)
	}
}

func (d *pendingDir) settle(ctx context.Context, s *slot, n snapshot.Node, keep bool) {
	d.mu.Lock()
	s.node, s.keep, s.known = n, keep, true
	d.mu.Unlock()
	d.advance(ctx)
}

// advance writes what is known, here and then in each parent that becomes known
// by it.
func (d *pendingDir) advance(ctx context.Context) {
	for d != nil {
		done, err := d.drain(ctx)
		if err != nil {
			d.run.fail(err)
			return
		}
		if !done || d.slot == nil {
			return
		}
		p := d.parent
		p.mu.Lock()
		d.slot.node.Tree = d.id
		d.slot.node.Mixed, d.slot.node.Changed = d.mixed.Load(), d.isTopOfTornSet()
		d.slot.keep, d.slot.known = true, true
		p.mu.Unlock()
		d = p
	}
}

// drain writes the nodes at the head of the queue that are known. It reports true
// once: when the directory is complete.
func (d *pendingDir) drain(ctx context.Context) (done bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.queue) > 0 && d.queue[0].known {
		s := d.queue[0]
		d.queue[0] = nil
		d.queue = d.queue[1:]
		select {
		case <-d.run.window:
		default: // the run was cancelled while the walk waited
		}
		if err := d.write(ctx, s); err != nil {
			return false, err
		}
		if s.onlyQueued {
			*s = slot{}
			spareSlots.Put(s)
		}
	}
	if !d.left || len(d.queue) > 0 {
		return false, nil
	}
	d.left = false
	if d.run.sink != nil {
		d.id, err = d.writer.Close(ctx)
	}
	if d.run.log != nil {
		d.record.Rested, d.record.OnShare, d.record.Kind = !d.restless.Load(), d.onShare.Load(), d.kind()
		d.logged = d.run.log.add(d.record)
	}
	d.noteMarks()
	return err == nil, err
}

// write counts a node and adds it to the directory. A node that cannot be
// described is listed instead.
func (d *pendingDir) write(ctx context.Context, s *slot) error {
	if !s.keep {
		return nil
	}
	n := &s.node
	if d.run.sink != nil {
		if err := n.Validate(); err != nil {
			d.run.skip(d.path+"/"+string(n.Name), n.Type, err)
			return nil
		}
		if err := d.writer.Add(ctx, n); err != nil {
			return err
		}
	}
	if s.dir != nil {
		d.record.Folders = append(d.record.Folders, s.dir.logged)
	}
	d.record.addNumber(s.number)
	if s.recent {
		d.record.Recent = append(d.record.Recent, string(n.Name))
	}
	d.run.stored(s)
	if tell := d.run.options.Stored; tell != nil && n.Type == snapshot.File {
		tell(d.path+"/"+string(n.Name), n)
	}
	d.tellTrace(s)
	d.compare(ctx, s)
	return nil
}
