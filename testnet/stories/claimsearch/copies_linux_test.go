//go:build slow

package claimsearch

// copyKind is a kind of off-site copy.
type copyKind struct {
	name string
	make func(*world) *offsite
}

func copyKinds() []copyKind {
	return []copyKind{
		{"folder", newFolderCopy},
		{"locked-bucket", newBucketCopy},
	}
}

// offsite is one off-site copy.
type offsite struct {
	place
	disk    *disk // nil unless it is on a disk, which shares the laptop's fate while it is plugged in
	address func() string
	addArgs []string // of offsite add
	// open makes it readable for a recovery, even if it is away. It returns the flags of recover, and what undoes that.
	open func() (flags []string, done func())
}

func (w *world) addCopy(c *offsite) result {
	w.offsite = append(w.offsite, c)
	return w.run(append([]string{"offsite", "add", "--yes"}, c.addArgs...)...)
}

func newFolderCopy(w *world) *offsite {
	d := w.newDisk(w.path(site, "media", w.fresh("usb")))
	return &offsite{
		place: d, disk: d, address: func() string { return d.at }, addArgs: []string{d.at, "--no-locks"},
		open: func() ([]string, func()) { return []string{"--offsite", d.showReadOnly()}, func() {} },
	}
}

func newBucketCopy(w *world) *offsite {
	b := newBucket(w)
	key := []string{"--key-file", w.keyFile()}
	return &offsite{
		place: b, address: b.address, addArgs: append([]string{b.address()}, key...),
		open: func() ([]string, func()) {
			was := b.isAway.Swap(false)
			return append([]string{"--offsite", b.address()}, key...), func() { b.isAway.Store(was) }
		},
	}
}
