package catalog

import (
	"bytes"
	"sync"
	"time"

	"holdfast/snapshot"
)

// mostCovering bounds the work for one machine, as patterns times bytes of paths: a stolen device chooses both.
const mostCovering = 1 << 22

// covering tells whether the newest snapshots of one machine's sources all left a path out.
type covering struct {
	sources []coveringSource
	work    int64
}

type coveringSource struct {
	scope  func() snapshot.Scope
	rules  int64
	height int64
	when   time.Time
}

func (c *covering) add(snap Snapshot) {
	rules := 1
	if o := snap.Info.Omitted; o != nil {
		rules += len(o.Exclude) + len(o.IExclude) + len(o.Markers)
		for _, f := range o.IgnoreFiles {
			rules += 1 + bytes.Count(f.Patterns, []byte("\n"))
		}
	}
	c.sources = append(c.sources, coveringSource{sync.OnceValue(snap.Info.Scope), int64(rules), snap.height(), snap.When()})
}

// before reports whether the source's snapshot is older than a checkpoint, whose path may not have existed then.
func (s coveringSource) before(checkpoint Snapshot) bool {
	if height := checkpoint.height(); height > 0 && s.height > 0 {
		return s.height < height
	}
	return s.when.Before(checkpoint.When())
}

// omits takes a path of a snapshot. It is false if finding out is too much work.
func (c *covering) omits(path string, of Snapshot) bool {
	const longest = 4096
	for _, s := range c.sources {
		stale := of.Info.Partial && s.before(of)
		if c.work += s.rules * int64(len(path)); c.work > mostCovering || len(path) > longest || !stale && s.scope().Covers(path) {
			return false
		}
	}
	return true
}
