package revocations

import (
	"slices"

	"holdfast/bucket/accesskeys"
)

// guard applies what a Keeper knows to one file of keys. The Keeper's lock guards it.
type guard struct {
	keeper  *Keeper
	current func() *accesskeys.Set
	refuses func(accesskeys.Key)

	inFile  *accesskeys.Set
	version int // of the Keeper, when working was made
	working *accesskeys.Set
	removed []accesskeys.Key
}

// Guard returns a function that gives those of the current keys which work, with all their revocations. That may be called in
// a transaction. Refuses is told when the file turns out to have a removed key, and must not call the Keeper.
func (k *Keeper) Guard(current func() *accesskeys.Set, refuses func(accesskeys.Key)) func() *accesskeys.Set {
	g := &guard{keeper: k, current: current, refuses: refuses}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.guards = append(k.guards, g)
	return func() *accesskeys.Set {
		set := current() // it asks the disk, so requests do not take turns for that
		k.mu.Lock()
		defer k.mu.Unlock()
		if set != g.inFile || g.version != k.version {
			g.follow()
		}
		if k.damage != nil { // the part that is lost may have refused any key
			return &accesskeys.Set{}
		}
		return g.working
	}
}

// follow brings working up to date.
func (g *guard) follow() {
	k, set := g.keeper, g.current()
	if set == g.inFile && g.version == k.version {
		return
	}
	if set != g.inFile {
		k.readFile() // a key that comes back to its file has its revocations only there
		k.learn(accesskeys.RevocationsOf(set.All()...))
	}
	working, removed := k.known.Bind(set)
	for _, key := range removed {
		if !slices.ContainsFunc(g.removed, func(told accesskeys.Key) bool { return told.ID == key.ID }) {
			g.refuses(key)
		}
	}
	g.inFile, g.version = set, k.version
	g.working, g.removed = working, removed
}
