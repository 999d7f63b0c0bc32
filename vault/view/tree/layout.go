package tree

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/zeebo/blake3"

	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

const (
	timeName   = "2006-01-02T15-04-05Z" // Windows allows no colon
	shortID    = 8
	longName   = 200     // bytes of a host's or tag's folder
	mostGroups = 10_000  // hosts, and tags: a stolen device can invent any number
	mostFiled  = 200_000 // snapshots in all of their folders
)

// layout is the folders above the snapshots. It never changes.
type layout struct {
	name      string
	newest    snapshot.Time
	folders   map[string]map[string]Entry // by path, then name
	snapshots []Entry
	byID      map[string]Entry
}

func newLayout(v Vault, warn func(string)) *layout {
	l := &layout{name: v.Name, folders: map[string]map[string]Entry{"/": {}}, byID: map[string]Entry{}}
	alike := map[string]int{}
	for _, s := range v.All {
		alike[s.ID()[:shortID]]++
		l.newest[0] = max(l.newest[0], s.Link.Time.Unix())
	}
	if l.addFolder("/ids"); v.Buckets != nil {
		l.addFolder(BucketsPath)
	}
	for i, s := range v.All {
		name := s.ID()
		if alike[name[:shortID]] == 1 {
			name = name[:shortID]
		}
		n := &snapshot.Node{Type: snapshot.Dir, Mode: 0o755, MTime: snapshot.TimeOf(s.When()), Tree: s.Info.Root}
		e := Entry{Name: name, Node: n, Snapshot: &v.All[i], Path: "/"}
		l.folders["/ids"][name], l.byID[s.ID()] = e, e
		l.snapshots = append(l.snapshots, e)
	}
	if len(v.All) > 0 || v.Buckets == nil {
		l.addLatest("/", v, v.All, warn)
	}
	l.addTimes("/snapshots", v.All)
	l.addLatest("/snapshots", v, v.All, func(string) {})
	l.addGroups("/hosts", v, func(s catalog.Snapshot) []string { return []string{s.Info.Host} }, warn)
	l.addGroups("/tags", v, func(s catalog.Snapshot) []string { return s.Info.Tags }, warn)
	return l
}

func (l *layout) folder(at string) Entry {
	return Entry{Name: path.Base(at), Path: at, Node: &snapshot.Node{Type: snapshot.Dir, Mode: 0o755, MTime: l.newest}}
}

func (l *layout) addFolder(at string) {
	l.folders[at] = map[string]Entry{}
	l.folders[path.Dir(at)][path.Base(at)] = l.folder(at)
}

// addTimes makes a folder of snapshots by their times. Later ones of the same second have their ID, too.
func (l *layout) addTimes(at string, snaps []catalog.Snapshot) {
	l.addFolder(at)
	for _, s := range snaps {
		e, name := l.byID[s.ID()], s.When().UTC().Format(timeName)
		if s.Info.Partial {
			name += "-partial"
		}
		if _, taken := l.folders[at][name]; taken {
			name += "-" + e.Name
		}
		e.Name = name
		l.folders[at][name] = e
	}
}

func (l *layout) addLatest(at string, v Vault, among []catalog.Snapshot, warn func(string)) {
	link := path.Join(at, catalog.Latest)
	s, err := v.Latest(among)
	switch {
	case errors.Is(err, catalog.ErrManyDevicesMatch):
		warn(fmt.Sprintf("there is no %s: %v; --device chooses one", link[1:], err))
	case err != nil:
		warn(fmt.Sprintf("there is no %s: %v", link[1:], err))
	default:
		to := l.byID[s.ID()]
		target := strings.Repeat("../", strings.Count(link, "/")-1) + "ids/" + to.Name
		n := &snapshot.Node{Type: snapshot.Symlink, Mode: 0o777, MTime: to.Node.MTime, Target: []byte(target)}
		l.folders[at][catalog.Latest] = Entry{Name: catalog.Latest, Node: n, Path: link, target: &to}
	}
}

func (l *layout) addGroups(at string, v Vault, names func(catalog.Snapshot) []string, warn func(string)) {
	l.addFolder(at)
	groups, complete := groupBy(v.All, names)
	if !complete {
		warn(fmt.Sprintf("%s has too many entries and lacks some snapshots and latest; choose with --device, --host or --tag", at[1:]))
	}
	for name, snaps := range groups {
		l.addTimes(at+"/"+name, snaps)
		if complete {
			l.addLatest(at+"/"+name, v, snaps, warn)
		}
	}
}

func groupBy(all []catalog.Snapshot, names func(catalog.Snapshot) []string) (groups map[string][]catalog.Snapshot, complete bool) {
	groups = map[string][]catalog.Snapshot{}
	filed := 0
	for _, s := range all {
		if !s.Open {
			continue
		}
		for _, name := range names(s) {
			if filed++; filed > mostFiled || len(groups) > mostGroups {
				return groups, false
			}
			name = folderName(typed.Name(name))
			if g := groups[name]; len(g) == 0 || g[len(g)-1].Link.CID != s.Link.CID {
				groups[name] = append(g, s)
			}
		}
	}
	return groups, true
}

// folderName makes one visible path element of any text, and different ones of different texts.
func folderName(text string) string {
	if text == "" {
		return "%"
	}
	var b strings.Builder
	for i := 0; i < len(text); {
		if b.Len() > longName {
			return fmt.Sprintf("%s%%-%.16x", &b, blake3.Sum256([]byte(text)))
		}
		_, n := utf8.DecodeRuneInString(text[i:])
		c := text[i : i+n]
		if !visible.Plain(c) || strings.Contains(`%/\:*?"<>|`, c) || i == 0 && c == "." {
			c, n = fmt.Sprintf("%%%02X", c[0]), 1
		}
		b.WriteString(c)
		i += n
	}
	return b.String()
}
