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
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/bucketvault"
	"holdfast/internal/gateway/s3/s3conn"
	"holdfast/s3key"
	"holdfast/vault/local"
)

// This file has the S3 clients of demo --platform.

const (
	shopsBucket = "shops"
	shopClients = 16
)

// shops is what the bucket should hold. Merchants count from 0, and their prefixes from 1.
type shops struct {
	size   int64 // of each object
	files  []int // how many each merchant has
	parent s3key.Key
	keys   []s3key.Key

	revised map[string]bool // the objects that have a second content
}

func newShops(z platformSize) shops {
	s := shops{size: z.bytes, files: make([]int, z.merchants)}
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

// load makes the bucket, and writes all but each merchant's last object through the store of a gateway that does not run.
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
		for file := 0; file < files-1 && err == nil; file++ {
			if items = append(items, bucket.Item{Key: keyOf(m, file), Content: s.content(keyOf(m, file))}); len(items) == atOnce {
				items, err = nil, bucket.PutMany(ctx, store, shopsBucket, items)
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
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error { return s.put(c, m, s.files[m]-1) })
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

// listShop passes on a merchant's keys, a page at a time.
func listShop(c *s3conn.Conn, m int, page func(keys []string) error) error {
	for after := ""; ; {
		body, err := c.Get("/" + shopsBucket + "?list-type=2&prefix=" + url.QueryEscape(prefixOf(m)) + "&start-after=" + url.QueryEscape(after))
		if err != nil {
			return err
		}
		more, keys := bytes.Contains(body, []byte("<IsTruncated>true")), strings.Split(string(body), "<Key>")[1:]
		for i := range keys {
			keys[i], _, _ = strings.Cut(keys[i], "<")
			after = keys[i]
		}
		if len(keys) == 0 {
			return nil
		} else if err := page(keys); err != nil || !more {
			return err
		}
	}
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
	return listShop(c, m, func(keys []string) error { return fmt.Errorf("%s was not deleted", keys[0]) })
}

func (s *shops) emptyShop(ctx context.Context, addr string, m int) error {
	return s.each(ctx, addr, m, m+1, deleteShop)
}

// vandalize uses the platform's own key. Every tenth shop gets junk under an old name and under a new one.
func (s *shops) vandalize(ctx context.Context, addr string) error {
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		c.Use(s.parent)
		err := deleteShop(c, m)
		for _, key := range []string{keyOf(m, 0), prefixOf(m) + "junk"} {
			if err == nil && m%10 == 0 {
				err = c.Put(targetOf(key), []byte("junk"))
			}
		}
		return err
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

func (s *shops) expect(c *s3conn.Conn, key string) error {
	got, err := c.Get(targetOf(key))
	if err == nil && !bytes.Equal(got, s.content(key)) {
		return fmt.Errorf("%s has other content than was stored", key)
	}
	return err
}

// compareShops reads every object of the first merchants, in the order in which they were stored, and counts what they list.
func (s *shops) compareShops(ctx context.Context, addr string, merchants int) error {
	return s.each(ctx, addr, 0, merchants, func(c *s3conn.Conn, m int) error {
		listed := 0
		err := listShop(c, m, func(keys []string) error { listed += len(keys); return nil })
		if err == nil && listed != s.files[m] {
			return fmt.Errorf("%s has %d objects in place of %d", prefixOf(m), listed, s.files[m])
		}
		for file := 0; file < s.files[m] && err == nil; file++ {
			err = s.expect(c, keyOf(m, file))
		}
		return err
	})
}
