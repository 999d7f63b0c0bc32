package trustless

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"github.com/ipfs/go-cid"

	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/prose"
)

const (
	rawType = "application/vnd.ipld.raw"
	carType = "application/vnd.ipld.car"
)

var errFormat = errors.New("this gateway serves only blocks and CARs; add ?format=raw or ?format=car")

// request is what a client asks for.
type request struct {
	root   cid.Cid
	path   []string
	format string // raw or car
	dups   bool
	scope  dag.Scope
	bytes  dag.Range
}

// uri is the requested path in the form of IPIP-548. Its root is of version 1, since clients fold the case of a host.
func (q request) uri(endsInSlash bool) string {
	uri := "ipfs://" + cid.NewCidV1(q.root.Type(), q.root.Hash()).String()
	for _, name := range q.path {
		if name == "." || name == ".." { // only a link of that very name resolves
			uri += "/" + strings.ReplaceAll(name, ".", "%2E")
		} else {
			uri += "/" + escape(name)
		}
	}
	return uri + prose.Mark(endsInSlash, "/")
}

func parse(r *http.Request) (q request, err error) {
	if q.root, q.path, err = dag.ParsePath(r.URL.Path); err != nil {
		return q, err
	}
	query := r.URL.Query()
	var params map[string]string
	if q.format, params = negotiate(query.Get("format"), r.Header.Values("Accept")); q.format == "raw" {
		return q, nil
	} else if q.format != "car" {
		return q, errFormat
	}
	option := func(name, otherwise string) string { return cmp.Or(query.Get("car-"+name), params[name], otherwise) }
	version, order, dups := option("version", "1"), option("order", "dfs"), option("dups", "n")
	if version != "1" || order != "dfs" && order != "unk" || dups != "y" && dups != "n" {
		return q, errors.New("a CAR must have version 1, order dfs or unk, and dups y or n")
	}
	q.dups, q.scope, q.bytes = dups == "y", dag.ScopeAll, dag.Whole()
	if query.Has("entity-bytes") {
		q.scope = dag.ScopeEntity
		if q.bytes, err = parseRange(query.Get("entity-bytes")); err != nil {
			return q, err
		}
	}
	switch q.scope = cmp.Or(dag.Scope(query.Get("dag-scope")), q.scope); q.scope {
	case dag.ScopeAll, dag.ScopeEntity, dag.ScopeBlock:
		return q, nil
	}
	return q, errors.New("dag-scope must be block, entity or all")
}

// negotiate returns the format, with its parameters from the Accept header. The query's format has precedence.
func negotiate(format string, accept []string) (chosen string, params map[string]string) {
	chosen, best := format, 0.0
	for item := range strings.SplitSeq(strings.Join(accept, ","), ",") {
		kind, p, err := mime.ParseMediaType(item)
		name := strings.TrimPrefix(kind, "application/vnd.ipld.")
		if err != nil || kind != rawType && kind != carType || format != "" && format != name {
			continue
		}
		if weight, _ := strconv.ParseFloat(cmp.Or(p["q"], "1"), 64); weight > best {
			chosen, params, best = name, p, weight
		}
	}
	return chosen, params
}

func parseRange(text string) (dag.Range, error) {
	first, last, _ := strings.Cut(text, ":")
	from, err := strconv.ParseInt(first, 10, 64)
	to := int64(math.MaxInt64)
	if last != "*" && err == nil {
		to, err = strconv.ParseInt(last, 10, 64)
	}
	if err != nil || from > to && (from < 0) == (to < 0) {
		return dag.Range{}, fmt.Errorf("entity-bytes is %.50q; write FROM:TO, such as 0:1023 or -1024:*", text)
	}
	return dag.Range{From: from, To: to}, nil
}
