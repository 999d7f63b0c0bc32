//go:build slow

package releases

import "holdfast/internal/ident"

const FileName = releasesName

func (r *Set) Unexplained() bool                 { return r.unexplained() }
func (r *Set) Seen() map[ident.PublicKey]int64   { return r.seen }
func (r *Set) Explain(some ...ident.Signed) bool { return r.explain(r.wanted(), some...) }
func (s Shown) Len() int                         { return len(s.list) }

var AskAllKeeping = askAll
