package backuprun

import (
	"context"
	"fmt"
	"io"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/content"
	"holdfast/vault/replica/history"
)

// ErrTooManyObjects says that one snapshot does not hold so many objects.
var ErrTooManyObjects = errkind.New(errkind.Invalid, "too many objects for one snapshot")

// objectSource returns the source for a run that stores or carries objects, and otherwise zero.
func (b Backup) objectSource() (source [16]byte) {
	switch k := b.Carry; {
	case k != nil && history.IsObjectSource(k.List):
		return k.List
	case k != nil && k.Info.Object.Defined(), k == nil && b.retag == nil && (b.Object || len(b.Objects) > 0):
		return history.NewObjectSource()
	}
	return source
}

// objects reads the sources of a `put` of several files into the commit, and names each by
// the CID of its plaintext.
func (sr *sourceReader) objects(ctx context.Context, snap snapshot.Snapshot) (snapshot.Snapshot, []snapshot.Unread, error) {
	objects := sr.subject.job.Objects
	names := 0
	for _, o := range objects {
		names += len(o.Name)
	}
	if len(objects) > snapshot.MaxObjects || names > snapshot.MaxNames {
		return snap, nil, fmt.Errorf("%w: %d, with %d bytes of names; %d and %d are possible", ErrTooManyObjects, len(objects), names, snapshot.MaxObjects, snapshot.MaxNames)
	}
	ids, sources := make([]ident.CID, len(objects)), slices.Clone(objects)
	for i, o := range objects {
		sources[i].Open = func() (io.ReadCloser, error) {
			in, err := o.Open()
			if err != nil {
				return nil, err
			}
			return &summedSource{ReadCloser: in, sum: content.NewPlainSum(true), id: &ids[i]}, nil
		}
	}
	var err error
	snap.Root, snap.Stats, err = sr.archiver.Streams(ctx, sources)
	if err == nil {
		snap.Object, snap.Objects = ids[0], ids
	}
	return snap, nil, err
}

// summedSource sums what is read, and says at the end what it was.
type summedSource struct {
	io.ReadCloser
	sum content.PlainSum
	id  *ident.CID
}

func (n *summedSource) Read(p []byte) (int, error) {
	count, err := n.ReadCloser.Read(p)
	n.sum.Write(p[:count])
	return count, err
}

func (n *summedSource) Close() error {
	*n.id = n.sum.CID()
	return n.ReadCloser.Close()
}
