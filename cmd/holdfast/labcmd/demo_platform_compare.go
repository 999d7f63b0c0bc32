package labcmd

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // S3 requires it
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"holdfast/gateway/s3/s3conn"
)

// This file compares the bucket of demo --platform with what it should hold.

// listedObject is the XML of one object in a listing. The demo's keys need no escaping, and a full parser would cost more than the gateway does.
type listedObject string

func (o listedObject) field(tag string) string {
	_, rest, _ := strings.Cut(string(o), tag)
	text, _, _ := strings.Cut(rest, "<")
	return text
}

func (o listedObject) key() string { return o.field("<Key>") }

func (o listedObject) describes(content []byte) bool {
	sum := md5.Sum(content) //nolint:gosec // S3 requires it
	return o.field("<Size>") == strconv.Itoa(len(content)) && strings.Contains(o.field("<ETag>"), hex.EncodeToString(sum[:]))
}

// listPrefix passes on the objects below a prefix, a page at a time. No page is empty.
func listPrefix(c *s3conn.Conn, prefix string, page func([]listedObject) error) error {
	for after := ""; ; {
		body, err := c.Get("/" + shopsBucket + "?list-type=2&prefix=" + url.QueryEscape(prefix) + "&start-after=" + url.QueryEscape(after))
		if err != nil {
			return err
		}
		more := bytes.Contains(body, []byte("<IsTruncated>true"))
		var objects []listedObject
		for _, text := range strings.Split(string(body), "<Contents>")[1:] {
			objects = append(objects, listedObject(text))
		}
		if len(objects) == 0 {
			return nil
		} else if err := page(objects); err != nil || !more {
			return err
		}
		after = objects[len(objects)-1].key()
	}
}

// listShop passes on a merchant's keys, a page at a time.
func listShop(c *s3conn.Conn, m int, page func(keys []string) error) error {
	return listPrefix(c, prefixOf(m), func(objects []listedObject) error {
		var keys []string
		for _, o := range objects {
			keys = append(keys, o.key())
		}
		return page(keys)
	})
}

func expectEmpty(c *s3conn.Conn, prefix string) error {
	return listPrefix(c, prefix, func(left []listedObject) error { return fmt.Errorf("%s was not deleted", left[0].key()) })
}

func (s *shops) expect(c *s3conn.Conn, key string) error {
	got, err := c.Get(targetOf(key))
	if err == nil && !bytes.Equal(got, s.content(key)) {
		return fmt.Errorf("%s has other content than was stored", key)
	}
	return err
}

// compareListing checks that a merchant lists exactly his objects, each with its size and ETag.
func (s *shops) compareListing(c *s3conn.Conn, m int) error {
	missing := make(map[string]bool, s.files[m])
	for file := range s.files[m] {
		missing[keyOf(m, file)] = true
	}
	err := listPrefix(c, prefixOf(m), func(objects []listedObject) error {
		for _, o := range objects {
			key := o.key()
			if !missing[key] || !o.describes(s.content(key)) {
				return fmt.Errorf("%s is listed, but is not what the merchant has stored", key)
			}
			delete(missing, key)
		}
		return nil
	})
	if err == nil && len(missing) > 0 {
		return fmt.Errorf("%s lacks %d of its %d objects", prefixOf(m), len(missing), s.files[m])
	}
	return err
}

// compareShop also reads every object, in the order in which they were stored.
func (s *shops) compareShop(c *s3conn.Conn, m int) error {
	err := s.compareListing(c, m)
	for file := 0; file < s.files[m] && err == nil; file++ {
		err = s.expect(c, keyOf(m, file))
	}
	return err
}

// compareShops lists every shop, and reads those of the active merchants.
func (s *shops) compareShops(ctx context.Context, addr string) error {
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		if s.isActive(m) {
			return s.compareShop(c, m)
		}
		return s.compareListing(c, m)
	})
}
