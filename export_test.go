package holdfast

import "holdfast/internal/ident"

// Ended is closed when the reader's call is over.
func (o *objectReader) Ended() <-chan struct{} { return o.ended }

// HoldsIndex reports whether a session has the index in the cache.
func (v *Vault) HoldsIndex() bool { return v.indexed.Load() > 0 }

// IDOf returns the ID that Put gives some content.
func IDOf(content []byte) ID { return ID{ident.SumRaw(content)} }
