package bench

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/vault/local"
)

const (
	defaultKeys = 1_000_000
	minKeys     = 200
	maxKeys     = 100_000_000 // their names have eight digits
	keyContent  = 16          // bytes; more would only slow the filling
	keysAtOnce  = 5000
	listPage    = 1000
)

// few is the number of keys that the many are compared with.
func (s *s3Round) few() int { return s.Keys / 100 }

// keyName has 43 bytes, most of them random. The names sort by i, so that a list can be checked.
func keyName(i int) string {
	return fmt.Sprintf("%08d-%.17x", i, sha256.Sum256([]byte(strconv.Itoa(i))))
}

// keyOps names the rows for so many keys.
func keyOps(keys int) (get, list string) {
	return fmt.Sprintf("GET among %d keys, uncached", keys), fmt.Sprintf("list page among %d keys", keys)
}

// fewKeys comes first, while the table has nothing else.
func (s *s3Round) fewKeys(ctx context.Context) error {
	get, list, err := s.measureKeys(ctx, 0, s.few())
	if err != nil {
		return err
	}
	opGet, opList := keyOps(s.Keys)
	name := fmt.Sprintf("%d keys", s.few())
	s.compare(name, get.rate(), opGet)
	s.compare(name, list.rate(), opList)
	return s.gateway.stop()
}

func (s *s3Round) manyKeys(ctx context.Context) error {
	if _, _, err := s.measureKeys(ctx, s.few(), s.Keys); err != nil {
		return err
	}
	return s.keepMemory(fmt.Sprintf("peak memory, %d keys", s.Keys))
}

// measureKeys fills a bucket up to a number of keys, starts the gateway, and reads at random places.
// No object is read twice, so the cache favours neither number.
func (s *s3Round) measureKeys(ctx context.Context, have, keys int) (get, list effect, err error) {
	s.Progress(fmt.Sprintf("fill a bucket with %d keys", keys))
	if err := s.fill(ctx, have, keys); err != nil {
		return get, list, fmt.Errorf("fill a bucket: %w", err)
	}
	if err := s.gateway.start(ctx, noDiskCache); err != nil {
		return get, list, err
	}
	settle()
	opGet, opList := keyOps(keys)
	order, page := rand.New(source(s.Seed, "keys")).Perm(keys), min(listPage, s.few()/2)
	get, err = s.gateway.run(ctx, load{s3Clients, min(s.few()/2, 5*cachedObjects), 0, func(c *s3Client, i int) error {
		return c.expect("/keys/"+keyName(order[i]), s.content(order[i], keyContent))
	}})
	if err != nil {
		return get, list, err
	}
	s.keep(opGet, get.rate(), perSecond, get)
	list, err = s.gateway.run(ctx, load{s3Clients, s3Clients, s.loadTime() / 2, func(c *s3Client, i int) error {
		after := order[i%keys] % (keys - page)
		body, err := c.Get(fmt.Sprintf("/keys?list-type=2&max-keys=%d&start-after=%s", page, keyName(after)))
		if err == nil && (bytes.Count(body, []byte("<Key>")) != page || !bytes.Contains(body, []byte("<Key>"+keyName(after+page)))) {
			err = fmt.Errorf("list after %s: %w", keyName(after), ErrDiffers)
		}
		return err
	}})
	if err == nil {
		s.keep(opList, list.rate(), perSecond, list)
	}
	return get, list, err
}

// fill writes objects in random order, in this process, through the gateway's own store, many in each transaction.
func (s *s3Round) fill(ctx context.Context, from, to int) error {
	c := bucketvault.Config{Home: local.Home{Dir: s.client.home(), Cache: s.client.cache()}, Name: vaultName, Writes: true, Program: "holdfast bench"}
	store, err := bucketvault.OpenStore(ctx, c, tablestore.Config{})
	if err != nil {
		return err
	}
	for left := rand.New(source(s.Seed, "fill")).Perm(to - from); err == nil && len(left) > 0; {
		items := make([]bucket.Item, min(keysAtOnce, len(left)))
		for i, n := range left[:len(items)] {
			items[i] = bucket.Item{Key: keyName(from + n), Content: s.content(from+n, keyContent)}
		}
		left, err = left[len(items):], bucket.PutMany(ctx, store, "keys", items)
	}
	return errors.Join(err, store.Close(ctx))
}
