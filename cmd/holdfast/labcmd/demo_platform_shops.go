package labcmd

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // S3 requires it
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/s3/s3conn"
	"holdfast/s3key"
	"holdfast/vault/local"
)

// This file has the S3 clients of demo --platform.

const (
	shopsBucket = "shops"
	shopClients = 16
	mostDeleted = 1000 // keys in one request
)

// shops is what the bucket should hold. Merchants count from 0, and their prefixes from 1.
type shops struct {
	size   int64 // of each object
	files  []int // how many each merchant has
	parent s3key.Key
	keys   []s3key.Key

	activeEvery int             // one in so many merchants uploads and downloads
	revised     map[string]bool // the objects that have a second content
}

func newShops(z platformSize) shops {
	s := shops{size: z.bytes, files: make([]int, z.merchants), activeEvery: (z.merchants-1)/z.active + 1}
	for m := range s.files {
		s.files[m] = (z.objects + m) / z.merchants
	}
	return s
}

func (s *shops) total() (n int) {
	for _, files := range s.files {
		n += files
	}
	return n
}

func (s *shops) isActive(m int) bool { return m%s.activeEvery == 0 }

func (s *shops) totalActive() (n int) {
	for m := 0; m < len(s.files); m += s.activeEvery {
		n += s.files[m]
	}
	return n
}

func prefixOf(m int) string      { return strconv.Itoa(m+1) + "/" }
func keyOf(m, file int) string   { return fmt.Sprintf("%sfile-%06d", prefixOf(m), file) }
func targetOf(key string) string { return "/" + shopsBucket + "/" + key }

// content is incompressible, and differs for each key.
func (s *shops) content(key string) []byte {
	if s.revised[key] {
		key += " revised"
	}
	content := make([]byte, s.size)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(key))).Read(content) // it never fails
	return content
}

func (s *shops) put(c *s3conn.Conn, m, file int) error {
	return c.Put(targetOf(keyOf(m, file)), s.content(keyOf(m, file)))
}

// load makes the bucket, and writes all but each active merchant's last object through the store of a gateway that does not run.
func (s *shops) load(ctx context.Context, machine string) error {
	home := local.Home{Dir: filepath.Join(machine, "home"), Cache: filepath.Join(machine, "cache")}
	c := bucketvault.Config{Home: home, Name: demoVault, Writes: true, Program: "holdfast demo"}
	store, err := bucketvault.OpenStore(ctx, c, tablestore.Config{})
	if err != nil {
		return err
	}
	atOnce := int(min(5000, 16<<20/s.size))
	var items []bucket.Item
	for m, files := range s.files {
		if s.isActive(m) {
			files--
		}
		for file := 0; file < files && err == nil; file++ {
			if items = append(items, bucket.Item{Key: keyOf(m, file), Content: s.content(keyOf(m, file))}); len(items) == atOnce {
				err = errors.Join(bucket.PutMany(ctx, store, shopsBucket, items), store.Pace(ctx))
				items = nil
			}
		}
	}
	if err == nil {
		err = bucket.PutMany(ctx, store, shopsBucket, items)
	}
	return errors.Join(err, store.Close(ctx))
}

// each does a task for some merchants, with each one's key, from many clients. A task that gets 503 is repeated.
func (s *shops) each(ctx context.Context, addr string, from, to int, task func(c *s3conn.Conn, m int) error) error {
	const tries = 60
	clients, ctx := errgroup.WithContext(ctx)
	var taken atomic.Int64
	for range min(shopClients, to-from) {
		clients.Go(func() error {
			c, err := s3conn.Dial(ctx, addr, s.parent)
			for err == nil {
				m := from + int(taken.Add(1)) - 1
				if m >= to {
					break
				}
				c.Use(s.keys[m])
				err = task(c, m)
				for try := 1; try < tries && errors.Is(err, s3conn.StatusError(http.StatusServiceUnavailable)); try++ {
					passSecond(ctx)
					if c, err = s3conn.Dial(ctx, addr, s.keys[m]); err == nil {
						err = task(c, m)
					}
				}
			}
			return err
		})
	}
	return clients.Wait()
}

func (s *shops) upload(ctx context.Context, addr string) error {
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		if !s.isActive(m) {
			return nil
		}
		return s.put(c, m, s.files[m]-1)
	})
}

// keepWriting has a merchant add at least one object, and more until stop is called.
func (s *shops) keepWriting(ctx context.Context, addr string, m int) (stop func() error) {
	stopped, done := make(chan struct{}), make(chan error)
	go func() {
		done <- s.each(ctx, addr, m, m+1, func(c *s3conn.Conn, _ int) error {
			for {
				if err := s.put(c, m, s.files[m]); err != nil {
					return err
				}
				s.files[m]++
				select {
				case <-stopped:
					return nil
				case <-time.After(50 * time.Millisecond):
				}
			}
		})
	}()
	return func() error { close(stopped); return <-done }
}

func deleteKeys(c *s3conn.Conn, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	body := "<Delete><Quiet>true</Quiet><Object><Key>" + strings.Join(keys, "</Key></Object><Object><Key>") + "</Key></Object></Delete>"
	sum := md5.Sum([]byte(body)) //nolint:gosec // S3 requires it
	c.Header = "Content-MD5: " + base64.StdEncoding.EncodeToString(sum[:]) + "\r\n"
	defer func() { c.Header = "" }()
	return c.Do(http.MethodPost, "/"+shopsBucket+"?delete=", strings.NewReader(body), int64(len(body)), new(bytes.Buffer))
}

// deleteShop deletes what a merchant's listing shows, and checks that nothing is left.
func deleteShop(c *s3conn.Conn, m int) error {
	err := listShop(c, m, func(keys []string) error { return deleteKeys(c, keys) })
	if err != nil {
		return err
	}
	return expectEmpty(c, prefixOf(m))
}

func (s *shops) emptyShop(ctx context.Context, addr string, m int) error {
	return s.each(ctx, addr, m, m+1, deleteShop)
}

// vandalize uses the platform's own key. It empties the bucket, ten shops at a time, and leaves junk.
func (s *shops) vandalize(ctx context.Context, addr string) error {
	const together = 10
	err := s.each(ctx, addr, 0, (len(s.files)-1)/together+1, func(c *s3conn.Conn, group int) error {
		c.Use(s.parent)
		var keys []string
		for m := group * together; m < min((group+1)*together, len(s.files)); m++ {
			for file := range s.files[m] {
				keys = append(keys, keyOf(m, file))
			}
		}
		for some := range slices.Chunk(keys, mostDeleted) {
			if err := deleteKeys(c, some); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.leaveJunk(ctx, addr)
}

// leaveJunk checks that the bucket is empty. It then gives every tenth active shop junk under an old name and under a new one.
func (s *shops) leaveJunk(ctx context.Context, addr string) error {
	err := s.each(ctx, addr, 0, 1, func(c *s3conn.Conn, _ int) error {
		c.Use(s.parent)
		return expectEmpty(c, "")
	})
	if err != nil {
		return err
	}
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		if m%(10*s.activeEvery) != 0 {
			return nil
		}
		c.Use(s.parent)
		if err := c.Put(targetOf(keyOf(m, 0)), []byte("junk")); err != nil {
			return err
		}
		return c.Put(targetOf(prefixOf(m)+"junk"), []byte("junk"))
	})
}

// tryService has a merchant read and write, and the thief fail.
func (s *shops) tryService(ctx context.Context, addr string, stolen s3key.Key) error {
	return s.each(ctx, addr, 0, 1, func(c *s3conn.Conn, m int) error {
		if err := errors.Join(s.expect(c, keyOf(m, 0)), s.put(c, m, s.files[m])); err != nil {
			return err
		}
		s.files[m]++
		c.Use(stolen)
		if _, err := c.Get(targetOf(keyOf(m, 0))); !errors.Is(err, s3conn.StatusError(http.StatusForbidden)) {
			return errors.Join(errors.New("the old key was not refused"), err)
		}
		return nil
	})
}
