package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/system/inuse"
	"holdfast/internal/system/shell"
	"holdfast/recovery/putback"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// source is a path or a stream of the newest snapshot of one host that has it. A thief may have chosen its texts.
type source struct {
	host, job string
	device    ident.PublicKey
	time      time.Time
	old       string // its path on that host, or the stream's name
	restored  string // below the target, as that was typed
	bytes     int64  // 0 if the snapshot has other paths too

	chosen  bool   // the owner has accepted its old path
	product string // of the server that a stream is a dump of; empty if that is unknown
}

// putBackMessage is printed by recover for each source of --put-back, and for each part of one that stays below the target.
type putBackMessage struct {
	Restored string `json:"restored"`         // the place below the target
	Path     string `json:"path,omitempty"`   // where it is now; absent if it stays
	Reason   string `json:"reason,omitempty"` // why it stays
}

func (putBackMessage) MessageType() string { return "put_back" }

func (p *plan) findSources(hosts catalog.AllHosts) {
	seen := map[[2]string]bool{}
	for i, snap := range slices.Backward(hosts.Snapshots()) {
		stored := settings.SourceIn(snap)
		list, paths := &p.sources, stored.Paths
		if stored.Stream != "" {
			list, paths = &p.dumps, []string{stored.Stream}
		}
		for _, old := range paths {
			s := source{host: snap.Info.Host, job: stored.Job, old: old, device: settings.DeviceOf(snap), time: stored.Time}
			s.restored = filepath.Join(p.flags.restore.Options.Target, hosts.Folders()[i], filepath.FromSlash(snapshot.PathIn(old)))
			if len(paths) == 1 {
				s.bytes = stored.Bytes
			}
			key := [2]string{s.host, old}
			if stored.Stream != "" { // a device that takes another's host name must not hide its dump
				key[1] = s.restored
			}
			if !seen[key] {
				seen[key], *list = true, append(*list, s)
			}
		}
	}
	slices.SortStableFunc(p.sources, func(a, b source) int { return strings.Compare(a.old, b.old) })
}

func (p *plan) rules() putback.Rules {
	r := putback.Rules{Target: cli.Absolute(p.flags.restore.Options.Target)}
	if !p.flags.restore.OverwriteInUse {
		r.InUse = inuse.NewFinder()
	}
	h, _ := cli.Home() // a rescue system may have none
	for _, own := range []string{h.Dir, h.Cache, os.Getenv(unattended.EnvConfig)} {
		if own != "" {
			r.Own = append(r.Own, cli.Absolute(own))
		}
	}
	r.Held = map[string]error{}
	for _, f := range p.flawed {
		for _, place := range f.Places {
			r.Held[cli.Absolute(place)] = errors.New(f.Text(f.Snapshot))
		}
	}
	for _, d := range p.dumps {
		r.PostgreSQL, r.MySQL = r.PostgreSQL || d.product != settings.MySQL, r.MySQL || d.product != settings.PostgreSQL
	}
	return r
}

// isCovered reports whether a path is, or lies in, one that is to be filled.
func (p *plan) isCovered(path string) bool {
	return slices.ContainsFunc(p.sources, func(s source) bool { return s.chosen && putback.Within(path, s.old) })
}

// choose has the owner accept each old path, by a flag or at the terminal.
//
// SPEC: A source is put back only at a path that the owner has accepted.
func (p *plan) choose(ctx context.Context, dry, afterLoss bool) error {
	for _, typed := range p.accepted {
		if err := p.accept(typed); err != nil {
			return exit.WithHint(fmt.Errorf("--put-back %s: %w", typed, err), exit.Usage, "nothing was restored; correct that flag, or leave it out")
		}
	}
	canAsk := p.IsInteractive()
	if len(p.accepted) > 0 || dry || !canAsk {
		return nil
	}
	if afterLoss {
		p.Warn("the newest backup was made after a sudden loss of data; if that has taken any of these files, nothing is put back until you choose the state before or after it")
	}
	rules := p.rules()
	for i, s := range p.sources {
		if p.isCovered(s.old) || rules.Check(s.old) != nil {
			continue
		}
		if putback.IsHidden(s.old) {
			p.Warn("%s: %v", cli.FileName(s.old), errHidden)
		}
		answer, err := p.AskLine(ctx, fmt.Sprintf("put %s of host %q back at that path? yes, no or quit asking [no]:", s.old, s.host))
		answer = strings.ToLower(strings.TrimSpace(answer))
		if err != nil || strings.HasPrefix(answer, "q") {
			return err
		}
		p.sources[i].chosen = answer == "y" || answer == "yes"
	}
	return nil
}

// accept takes an old path, or its place below the target, which also says whose it is.
func (p *plan) accept(typed string) error {
	var found []int
	var paths, places []string
	for i, s := range p.sources {
		paths = append(paths, s.old)
		if cli.Absolute(typed) == s.old || cli.Absolute(typed) == cli.Absolute(s.restored) {
			found, places = append(found, i), append(places, s.restored)
		}
	}
	switch len(found) {
	case 0:
		return fmt.Errorf("no newest snapshot has that source; they have %s", cmp.Or(prose.Some(slices.Compact(paths)), "none"))
	case 1:
		s := &p.sources[found[0]]
		s.chosen = true
		return p.rules().Check(s.old)
	}
	return fmt.Errorf("several hosts had it; name one of %s", prose.Some(places))
}

func (p *plan) hasChosen() bool {
	return slices.ContainsFunc(p.sources, func(s source) bool { return s.chosen })
}

// keepAll is for a restore that is not whole.
func (p *plan) keepAll() {
	if p.hasChosen() {
		p.Warn("nothing was put back, because the restore is not whole; look at the files in %s, and move them yourself", cli.FileName(p.flags.restore.Options.Target))
	}
	for i := range p.sources {
		p.sources[i].chosen = false
	}
}

// putBack moves the chosen sources, and says why others stay.
func (p *plan) putBack(ctx context.Context) (failed error) {
	rules := p.rules()
	var moved, open []string
	staying := 0
	for i, s := range p.sources {
		if slices.ContainsFunc(moved, func(outer string) bool { return putback.Within(s.restored, outer) }) {
			continue
		}
		if !s.chosen {
			if why := cmp.Or(rules.Check(s.old), rules.WhyHeld(cli.Absolute(s.restored)), p.doubt(s)); why == nil {
				open = append(open, s.restored)
			} else if staying < maxOffered {
				staying++
				p.sayWhyItStays(s, why)
			}
			continue
		}
		left, err := rules.Move(ctx, cli.Absolute(s.restored), s.old)
		p.sources[i].chosen = err == nil
		if err != nil {
			left = []putback.Left{{Path: s.restored, Why: err}}
		} else {
			moved = append(moved, s.restored)
			p.tellPutBack(putBackMessage{Restored: s.restored, Path: s.old})
		}
		if err != nil && !errors.Is(err, putback.ErrServer) {
			failed = exit.WithHint(errors.New("everything was restored, but not everything was put back"), exit.Unread, "see the reasons above, and move the rest yourself")
		}
		for _, l := range left {
			p.tellPutBack(putBackMessage{Restored: l.Path, Reason: l.Why.Error()})
		}
	}
	if len(moved) == 0 && failed == nil {
		p.offerPutBack(open)
	}
	return failed
}

func (p *plan) sayWhyItStays(s source, why error) {
	restored, old := cli.FileName(s.restored), cli.FileName(s.old)
	if errors.Is(why, putback.ErrOccupied) {
		p.Say("the files are in %s; they were not moved to %s, because it already has files", restored, old)
		return
	}
	p.Say("the files are in %s; they were not moved to %s: %v", restored, old, why)
}

var errHidden = errors.New("a hidden path can admit logins or start programs, so put it back only if you know its content")

// doubt returns why the printed command leaves out a source that --put-back would accept.
func (p *plan) doubt(s source) error {
	if putback.IsHidden(s.old) {
		return errHidden
	}
	for _, newer := range p.sources {
		if putback.Within(newer.old, s.old) && p.succeeds(newer, s) {
			return fmt.Errorf("host %q claims to have replaced its machine, and has newer files there", newer.host)
		}
	}
	return nil
}

func (p *plan) tellPutBack(m putBackMessage) {
	p.Report(m, func() {
		if m.Path != "" {
			p.Printf("put back: %s\n", cli.FileName(m.Path))
		} else {
			p.Printf("not put back: %s: %s\n", cli.FileName(m.Restored), m.Reason)
		}
	})
}

// maxOffered is how many sources a printed command puts back, and of how many it is said why they stay.
const maxOffered = 20

// offerPutBack names the command for some places below the target. It finds the files there, and fetches none again.
func (p *plan) offerPutBack(places []string) {
	if len(places) == 0 || len(p.Args) == 0 || len(p.accepted) > 0 {
		return
	}
	words := append([]string{"holdfast"}, p.Args...)
	var offered []string
	for _, s := range p.sources {
		isCovered := slices.ContainsFunc(offered, func(outer string) bool { return putback.Within(s.old, outer) })
		if !slices.Contains(places, s.restored) || isCovered || len(offered) == maxOffered {
			continue
		}
		name := s.old
		if slices.ContainsFunc(p.sources, func(other source) bool { return other.old == s.old && other.host != s.host }) {
			name = s.restored
		}
		offered, words = append(offered, s.old), append(words, "--put-back", name)
	}
	p.steps = slices.Insert(p.steps, 0, messages.NextStep{Kind: stepPutBack, Text: "To put the files back, check these old paths, and run:", Command: shell.Words(words...)})
}
