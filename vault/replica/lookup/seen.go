package lookup

import (
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// seenFile has the entry that put the newest charter in force that a machine without a profile has verified. It is
// kept only for a vault that follows its operators. Without it the machine is a new reader. The empty path keeps nothing.
type seenFile string

func seenIn(cache string) seenFile {
	if cache == "" {
		return ""
	}
	return seenFile(filepath.Join(cache, "newest-rules"))
}

// read returns zero if nothing was noted.
func (f seenFile) read() ident.CID {
	p, err := local.ReadLimited(string(f), ident.CIDSize)
	if err != nil {
		return ident.CID{}
	}
	entry, _ := ident.CIDFromBytes(p) // a damaged file notes nothing
	return entry
}

func (f seenFile) write(chain ledger.Chain) {
	if f == "" || chain.Len() < 2 {
		return
	}
	before, entry := chain.WithoutLast()
	isWanted := before.Current().Follows() && entry != f.read()
	if isWanted && linkguard.MkdirAll(filepath.Dir(string(f)), 0o700) == nil {
		local.WriteCache(string(f), entry.Bytes())
	}
}
