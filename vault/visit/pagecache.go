package visit

import (
	"fmt"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// The lane of a device that has stopped never changes, and each look at the news reads all of it. So the pages of
// the last descent stay in the cache. They are trusted no more than a member's.

const maxCachedPage = 16 << 20

// UseCache lets the visit keep entries in a machine's cache, and take them from there.
func (v *Visit) UseCache(h local.Home) {
	if h.Cache != "" {
		v.cache = filepath.Join(h.CacheDir(v.chain.ID()), "visited")
	}
}

// pagePath names a page by its distance from the head, so a lane that grows replaces its files.
func (v *Visit) pagePath(d *descent) string {
	return filepath.Join(v.cache, fmt.Sprint(d.head.Entry.Lane, "-", d.head.Entry.Height-d.lowest.Entry.Height))
}

// cachedPage returns the next entries of a descent, or none if the cache does not prove them.
func (v *Visit) cachedPage(d *descent, dated func(history.Link) bool) []history.Link {
	if v.cache == "" {
		return nil
	}
	var page [][]byte
	if p, err := local.ReadLimited(v.pagePath(d), maxCachedPage); err != nil || wire.Decode(p, &page) != nil {
		return nil
	}
	links, _ := v.provePage(page, d.lowest.Entry, dated) // the members are asked instead
	return links
}

func (v *Visit) cachePage(d *descent, page [][]byte) {
	if v.cache == "" || linkguard.MkdirAll(v.cache, 0o700) != nil {
		return
	}
	if p, err := wire.Encode(page); err == nil && len(p) <= maxCachedPage {
		local.WriteCache(v.pagePath(d), p)
	}
}
