//go:build slow

package largevault

import (
	"context"
	"crypto/md5"
	"encoding/gob"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"iter"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"holdfast/offsite/remote"
)

// provider is a bucket with locks that keeps all content in one file, so that a million objects cost little.
// It has one version of each name. Changes last beyond stop only if save is called.
type provider struct {
	dir     string
	now     func() time.Time
	content *os.File
	server  *http.Server

	mu sync.Mutex
	providerState
	sorted  []string // the names; nil after a change
	renewed int      // locks
}

type providerState struct {
	Listen  string
	End     int64 // of the content
	Objects map[string]*storedObject
}

type storedObject struct {
	Offset, Size    int64
	Uploaded, Until int64 // in seconds
	Sum             [md5.Size]byte
}

func (o *storedObject) version(name string) remote.Version {
	return remote.Version{Name: name, ID: strconv.FormatInt(o.Offset, 10), Size: o.Size, Uploaded: time.Unix(o.Uploaded, 0), ETag: hex.EncodeToString(o.Sum[:])}
}

// openProvider serves the bucket in a folder on loopback, at the port that it has had before.
func openProvider(dir string, now func() time.Time) *provider {
	check(os.MkdirAll(dir, 0o700))
	p := &provider{dir: dir, now: now, content: must(os.OpenFile(filepath.Join(dir, "content"), os.O_RDWR|os.O_CREATE, 0o600))}
	p.providerState = providerState{Listen: "127.0.0.1:0", Objects: map[string]*storedObject{}}
	if file, err := os.Open(filepath.Join(dir, "objects")); !errors.Is(err, fs.ErrNotExist) {
		check(err, gob.NewDecoder(file).Decode(&p.providerState), file.Close())
	}
	listener := must(net.Listen("tcp", p.Listen))
	p.Listen, p.server = listener.Addr().String(), &http.Server{Handler: p}
	go p.server.Serve(listener)
	return p
}

func (p *provider) address() string { return "s3:http://" + p.Listen + "/" + bucketName }

func (p *provider) save() {
	p.mu.Lock()
	defer p.mu.Unlock()
	file := must(os.Create(filepath.Join(p.dir, "objects.new")))
	check(gob.NewEncoder(file).Encode(p.providerState), file.Close(), os.Rename(file.Name(), filepath.Join(p.dir, "objects")))
}

func (p *provider) stop() { check(p.server.Close(), p.content.Close()) }

// counts returns how many objects there are, and how many locks were renewed since the start.
func (p *provider) counts() (objects, renewed int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.Objects), p.renewed
}

// Close implements remote.Conn.
func (p *provider) Close() error { return nil }

// Put implements remote.Store. It refuses to replace a locked object with other content.
func (p *provider) Put(_ context.Context, name string, content []byte, until time.Time) (remote.Version, error) {
	o := &storedObject{Size: int64(len(content)), Uploaded: p.now().Unix(), Until: until.Unix(), Sum: md5.Sum(content)}
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.Objects[name]; old != nil && old.Sum != o.Sum && old.Until > o.Uploaded {
		return remote.Version{}, remote.ErrLocked
	}
	o.Offset, p.End = p.End, p.End+o.Size+1 // the offset is the version's ID
	p.Objects[name], p.sorted = o, nil
	_, err := p.content.WriteAt(content, o.Offset)
	return o.version(name), err
}

func (p *provider) with(v remote.Version, f func(*storedObject) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if o := p.Objects[v.Name]; o != nil {
		return f(o)
	}
	return remote.ErrNotFound
}

func (p *provider) open(v remote.Version) (r *io.SectionReader, err error) {
	err = p.with(v, func(o *storedObject) error { r = io.NewSectionReader(p.content, o.Offset, o.Size); return nil })
	return r, err
}

// Get implements remote.Store.
func (p *provider) Get(_ context.Context, v remote.Version, offset, length int64) (io.ReadCloser, error) {
	r, err := p.open(v)
	if err != nil {
		return nil, err
	}
	if length == remote.ToEnd {
		length = r.Size() - offset
	}
	return io.NopCloser(io.NewSectionReader(r, offset, length)), nil
}

// pageSize is that of S3.
const pageSize = 1000

// page returns the versions below a folder that follow a name.
func (p *provider) page(folder, after string) (versions []remote.Version) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sorted == nil {
		p.sorted = slices.Sorted(maps.Keys(p.Objects))
	}
	first, _ := slices.BinarySearch(p.sorted, max(folder, after+"\x00"))
	for _, name := range p.sorted[first:min(len(p.sorted), first+pageSize)] {
		if strings.HasPrefix(name, folder) {
			versions = append(versions, p.Objects[name].version(name))
		}
	}
	return versions
}

// List implements remote.Store.
func (p *provider) List(_ context.Context, folder string) iter.Seq2[remote.Version, error] {
	return func(yield func(remote.Version, error) bool) {
		for page := p.page(folder, ""); len(page) > 0; page = p.page(folder, page[len(page)-1].Name) {
			for _, v := range page {
				if !yield(v, nil) {
					return
				}
			}
		}
	}
}

// LockedUntil implements remote.Store.
func (p *provider) LockedUntil(_ context.Context, v remote.Version) (until time.Time, err error) {
	err = p.with(v, func(o *storedObject) error { until = time.Unix(o.Until, 0); return nil })
	return until, err
}

// Lock implements remote.Store. It takes a date that would shorten a lock too, and keeps the later one.
func (p *provider) Lock(_ context.Context, v remote.Version, until time.Time) error {
	return p.with(v, func(o *storedObject) error {
		o.Until = max(o.Until, until.Unix())
		p.renewed++
		return nil
	})
}

// Delete implements remote.Store.
func (p *provider) Delete(_ context.Context, v remote.Version) error {
	err := p.with(v, func(o *storedObject) error {
		if o.Until > p.now().Unix() {
			return remote.ErrLocked
		}
		delete(p.Objects, v.Name)
		p.sorted = nil
		return nil
	})
	if errors.Is(err, remote.ErrNotFound) {
		return nil
	}
	return err
}
