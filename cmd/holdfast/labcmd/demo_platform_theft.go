package labcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"holdfast/gateway/s3/s3conn"
	"holdfast/internal/prose"
	"holdfast/s3key"
)

// This file is the chapter of demo --platform in which an access key is stolen.

const (
	harmedEvery  = 3 // active merchants
	revisesEvery = 10 * harmedEvery
)

// finding has the fields of bucket_change_sum, bucket_changes, bucket_usage and bucket_rewind_key that the story needs.
type finding struct {
	Name              string `json:"access_key_name"`
	Replaced, Deleted int
	Objects           int
	First, Last       time.Time
	Key, Conflict     string
}

// inquire runs a command that prints at least one line. After a failure it returns an empty one.
func (d *platformDay) inquire(ctx context.Context, machine, line string) (all []finding) {
	for text := range bytes.Lines(d.output(ctx, machine, line)) {
		var f finding
		d.attempt(func() error { return json.Unmarshal(text, &f) })
		all = append(all, f)
	}
	if len(all) == 0 {
		return make([]finding, 1)
	}
	return all
}

func (d *platformDay) theft(ctx context.Context) error {
	var stolen []s3key.Key
	d.enter(ctx, rescue, "s3 key add export --allow list,write,delete:"+shopsBucket, &stolen)
	addr, had, morning := d.rescuer.Listen, d.total(), passSecond(ctx)
	d.amidOrders(ctx, addr, func() { d.attempt(func() error { return d.rob(ctx, addr, stolen[0]) }) })
	d.attempt(func() error { return d.revise(ctx, addr) })
	d.tell("every third active shop has lost its objects and got junk; the merchants store new orders, and some upload a harmed file anew")

	worst := d.inquire(ctx, trustee, "history --bucket "+shopsBucket+" --by key --since "+morning)[0]
	since, until := worst.First.UTC().Format(time.RFC3339), worst.Last.UTC().Format(time.RFC3339)
	d.tell("the key %s has deleted %d objects and replaced %d, from %s to %s", worst.Name, worst.Deleted, worst.Replaced, since, until)
	d.enter(ctx, rescue, "s3 key remove "+worst.Name)
	conflicts := map[string]bool{}
	d.amidOrders(ctx, addr, func() {
		began := time.Now()
		for _, f := range d.inquire(ctx, rescue, "bucket rewind "+shopsBucket+" --yes --key "+worst.Name+" --since "+since+" --until "+until) {
			if f.Conflict != "" {
				conflicts[f.Key] = true
			}
		}
		d.undoing = d.showTime(began)
	})
	d.attempt(func() error {
		if !maps.Equal(conflicts, d.revised) {
			return fmt.Errorf("the %d conflicts are not the %d files that were uploaded anew", len(conflicts), len(d.revised))
		}
		return d.compareShops(ctx, addr)
	})
	d.tell("every harmed object is back, except for %s with a newer upload", prose.Plural(len(conflicts), "listed conflict"))
	d.tell("no honest write is lost: all %d new orders are there", d.total()-had)
	return d.failed
}

// amidOrders has each active merchant store one more object while something else happens.
func (d *platformDay) amidOrders(ctx context.Context, addr string, do func()) {
	if d.failed != nil {
		return
	}
	for m := 0; m < len(d.files); m += d.activeEvery {
		d.files[m]++
	}
	stored := make(chan error)
	go func() { stored <- d.upload(ctx, addr) }()
	do()
	d.failed = errors.Join(d.failed, <-stored)
}

// rob overwrites the first file of some shops, deletes the others, and leaves a note.
func (s *shops) rob(ctx context.Context, addr string, stolen s3key.Key) error {
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		if m%(harmedEvery*s.activeEvery) != 0 {
			return nil
		}
		c.Use(stolen)
		err := listShop(c, m, func(keys []string) error {
			if keys[0] == keyOf(m, 0) {
				keys = keys[1:]
			}
			return deleteKeys(c, keys)
		})
		for _, key := range []string{keyOf(m, 0), prefixOf(m) + "ransom"} {
			if err == nil {
				err = c.Put(targetOf(key), []byte("junk"))
			}
		}
		return err
	})
}

// revise has some of the harmed merchants give their first file a new content.
func (s *shops) revise(ctx context.Context, addr string) error {
	s.revised = map[string]bool{}
	for m := 0; m < len(s.files); m += revisesEvery * s.activeEvery {
		s.revised[keyOf(m, 0)] = true
	}
	return s.each(ctx, addr, 0, len(s.files), func(c *s3conn.Conn, m int) error {
		if !s.revised[keyOf(m, 0)] {
			return nil
		}
		return s.put(c, m, 0)
	})
}
