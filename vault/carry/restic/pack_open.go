package restic

import (
	"os"
	"sync"
)

// openPacks keeps a few packs open, since opening one takes longer than reading a small blob. It is safe for concurrent use.
type openPacks struct {
	mu    sync.RWMutex // held for reading while a pack is used
	files map[ID]openPack
}

type openPack struct {
	*os.File
	size int64
}

const mostOpenPacks = 16

// use calls f with a pack, which open opens if necessary.
func (o *openPacks) use(id ID, open func() (*os.File, int64, error), f func(openPack) error) error {
	o.mu.RLock()
	if pack, ok := o.files[id]; ok {
		defer o.mu.RUnlock()
		return f(pack)
	}
	o.mu.RUnlock()
	file, size, err := open()
	if err != nil {
		return err
	}
	pack := openPack{file, size}
	defer o.keep(id, pack)
	return f(pack)
}

func (o *openPacks) keep(id ID, pack openPack) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.files[id]; ok {
		pack.Close()
		return
	}
	if o.files == nil || len(o.files) == mostOpenPacks {
		o.closeAll()
	}
	o.files[id] = pack
}

// closeAll is for a caller who holds the lock, or is the last.
func (o *openPacks) closeAll() {
	for _, pack := range o.files {
		pack.Close()
	}
	o.files = map[ID]openPack{}
}
