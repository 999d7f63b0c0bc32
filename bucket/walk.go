package bucket

import (
	"context"
	"crypto/md5"
	"errors"
	"iter"
	"slices"

	"holdfast/bucket/table"
)

// pageRows is how many versions a walk reads in one view.
const pageRows = 1000

// View calls read with a bucket.
func View(ctx context.Context, r table.Reader, name string, read func(*Bucket) error) error {
	return r.View(ctx, func(v table.View) error {
		b, err := Open(v, name)
		if err != nil {
			return err
		}
		return read(b)
	})
}

// Update calls change with a bucket, in one transaction.
func Update(ctx context.Context, s table.Store, name string, change func(*Editor) error) error {
	return s.Update(ctx, func(tx table.Tx) error {
		e, err := Edit(tx, name)
		if err != nil {
			return err
		}
		return change(e)
	})
}

// Get returns the current object of a key with its Chunks, or ErrNoKey.
func Get(ctx context.Context, r table.Reader, name, key string) (o *Object, err error) {
	err = View(ctx, r, name, func(b *Bucket) error {
		if o, err = b.Object(key, ""); err != nil {
			return err
		}
		if o.Marker {
			return ErrNoKey
		}
		return b.loadChunks(o)
	})
	if err != nil {
		return nil, err
	}
	return o, nil
}

// Objects yields the current objects whose keys have a prefix, in key order and with their Chunks.
// It holds no view while it yields, so it may see changes that are made meanwhile. Nothing follows an error.
func Objects(ctx context.Context, r table.Reader, name, prefix string) iter.Seq2[*Object, error] {
	return func(yield func(*Object, error) bool) {
		for p := (Page[*Object]{Truncated: true, Next: Query{Prefix: prefix, Max: pageRows}}); p.Truncated; {
			err := View(ctx, r, name, func(b *Bucket) (err error) {
				p, err = b.listWithChunks(p.Next)
				return err
			})
			if err != nil {
				yield(nil, err)
				return
			}
			for _, o := range p.Items {
				if !yield(o, nil) {
					return
				}
			}
		}
	}
}

// listWithChunks ends a page early if its objects have many chunks.
func (b *Bucket) listWithChunks(q Query) (Page[*Object], error) {
	p, err := b.List(q)
	chunks := 0
	for i, o := range p.Items {
		if err := b.loadChunks(o); err != nil {
			return p, err
		}
		if chunks += len(o.Chunks); chunks > 16*spanChunks {
			p.Items, p.Truncated, p.Next.After = p.Items[:i+1], true, o.Key
			break
		}
	}
	return p, err
}

// Summary says what a bucket holds.
type Summary struct {
	Name string
	Settings
	Usage // without uploads
}

// Summaries counts what each bucket holds, internal ones too. It reads every version, a page at a time.
func Summaries(ctx context.Context, r table.Reader) ([]Summary, error) {
	all, err := buckets(ctx, r)
	if err != nil {
		return nil, err
	}
	for i := range all {
		err := pages(ctx, r, all[i].Name, "", (*Bucket).Versions, func(p []*Object) error {
			for _, o := range p {
				all[i].add(o.usage())
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func buckets(ctx context.Context, r table.Reader) (all []Summary, err error) {
	err = r.View(ctx, func(v table.View) error {
		for b, err := range All(v, "") {
			if err != nil {
				return err
			}
			all = append(all, Summary{Name: b.Name, Settings: b.Settings})
		}
		return nil
	})
	return all, err
}

// pages calls f, outside any view, with each page of a listing. It ends without error if the bucket has gone.
func pages[T any](ctx context.Context, r table.Reader, name, prefix string, list func(*Bucket, Query) (Page[T], error), f func([]T) error) error {
	for p := (Page[T]{Truncated: true, Next: Query{Prefix: prefix, Max: pageRows}}); p.Truncated; {
		err := View(ctx, r, name, func(b *Bucket) (err error) {
			p, err = list(b, p.Next)
			return err
		})
		if err == nil {
			err = errors.Join(f(p.Items), ctx.Err())
		}
		if errors.Is(err, ErrNoBucket) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

// Item is a small object.
type Item struct {
	Key     string
	Content []byte
}

// PutMany stores objects in one transaction, and creates the bucket if it is missing. About 10,000 small
// objects with short keys fit; more give table.ErrTooLarge.
func PutMany(ctx context.Context, s table.Store, name string, items []Item) error {
	u := s.NewUpload()
	defer u.Close()
	objects := make([]Object, len(items))
	for i, it := range items {
		objects[i] = Object{Key: it.Key, Digest: Digest{Size: int64(len(it.Content)), ETag: ETag{MD5: md5.Sum(it.Content)}}}
		for plain := range slices.Chunk(it.Content, table.ChunkSize) {
			if err := u.Add(ctx, plain); err != nil {
				return err
			}
		}
	}
	return s.Update(ctx, func(tx table.Tx) error {
		e, err := Edit(tx, name)
		if errors.Is(err, ErrNoBucket) {
			e, err = Create(tx, name, Settings{})
		}
		chunks := tx.Chunks(u)
		for i := 0; err == nil && i < len(objects); i++ {
			n := (objects[i].Size + table.ChunkSize - 1) / table.ChunkSize
			objects[i].Chunks, chunks = chunks[:n:n], chunks[n:]
			err = e.Put(&objects[i], Condition{})
		}
		return err
	})
}
