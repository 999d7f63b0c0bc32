package pinning

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

const (
	maxLimit = 1000
	maxCIDs  = 10
)

// filter is the query of a listing.
type filter struct {
	roots         []cid.Cid
	name, match   string
	status        map[string]bool
	before, after time.Time
	meta          map[string]string
	limit         int
}

func parseFilter(q url.Values) (f filter, err error) {
	f = filter{name: q.Get("name"), match: cmp.Or(q.Get("match"), "exact"), status: map[string]bool{}}
	if !slices.Contains([]string{"exact", "iexact", "partial", "ipartial"}, f.match) {
		return f, errors.New("match must be exact, iexact, partial or ipartial")
	}
	if f.limit, err = strconv.Atoi(cmp.Or(q.Get("limit"), "10")); err != nil || f.limit < 1 || f.limit > maxLimit {
		return f, fmt.Errorf("limit must be between 1 and %d", maxLimit)
	}
	for status := range strings.SplitSeq(cmp.Or(strings.Join(q["status"], ","), string(ipfs.Pinned)), ",") {
		if !slices.Contains([]ipfs.Status{ipfs.Queued, pinning, ipfs.Pinned, ipfs.Failed}, ipfs.Status(status)) {
			return f, errors.New("status must be queued, pinning, pinned or failed")
		}
		f.status[status] = true
	}
	for text := range strings.FieldsFuncSeq(strings.Join(q["cid"], ","), func(r rune) bool { return r == ',' }) {
		root, err := dag.Parse(text)
		if err != nil {
			return f, err
		}
		if f.roots = append(f.roots, root); len(f.roots) > maxCIDs {
			return f, fmt.Errorf("cid may name %d CIDs at most", maxCIDs)
		}
	}
	if q.Has("before") && f.before.UnmarshalText([]byte(q.Get("before"))) != nil || q.Has("after") && f.after.UnmarshalText([]byte(q.Get("after"))) != nil {
		return f, errors.New("before and after must be times such as 2026-07-27T17:32:28Z")
	}
	if q.Has("meta") && json.Unmarshal([]byte(q.Get("meta")), &f.meta) != nil {
		return f, errors.New("meta must be a JSON object of strings")
	}
	return f, nil
}

// indexed returns the filter as a selection, if it is one. The table does not tell queued from pinning.
func (f filter) indexed() (s ipfs.Selection, ok bool) {
	s = ipfs.Selection{After: f.after, Before: f.before}
	for _, status := range []ipfs.Status{ipfs.Queued, ipfs.Pinned, ipfs.Failed} {
		if f.status[string(status)] {
			s.Statuses = append(s.Statuses, status)
		}
	}
	return s, f.roots == nil && f.name == "" && len(f.meta) == 0 && f.status[string(ipfs.Queued)] == f.status[pinning]
}

// matches judges everything but the status.
func (f filter) matches(p ipfs.Pin) bool {
	for key, want := range f.meta {
		if value, ok := p.Meta[key]; !ok || value != want {
			return false
		}
	}
	return !p.Replaced() && (f.roots == nil || slices.ContainsFunc(f.roots, func(c cid.Cid) bool { return ipfs.SameRoot(c, p.Root) })) &&
		(f.before.IsZero() || p.Created.Before(f.before)) && p.Created.After(f.after) && f.matchesName(p.Name)
}

func (f filter) matchesName(name string) bool {
	want := f.name
	if strings.HasPrefix(f.match, "i") {
		name, want = strings.ToLower(name), strings.ToLower(want)
	}
	return want == "" || name == want || strings.HasSuffix(f.match, "partial") && strings.Contains(name, want)
}
