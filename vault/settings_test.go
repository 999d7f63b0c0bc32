//go:build slow

package vault_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/devices"
)

// settingsShop has the folders shop/orders, shop/cache and photos.
type settingsShop struct {
	lossShop
	job string
}

func (s settingsShop) at(names ...string) (paths []string) {
	for _, name := range names {
		paths = append(paths, filepath.Join(s.dir, name))
	}
	return paths
}

func (s settingsShop) fill(folder, content string, count int) (paths []string) {
	s.check(os.MkdirAll(filepath.Join(s.dir, folder), 0o700))
	for i := range count {
		paths = append(paths, filepath.Join(s.dir, folder, fmt.Sprint(i)))
		s.check(os.WriteFile(paths[i], fmt.Append(nil, content, folder, i), 0o600))
	}
	return paths
}

func (s settingsShop) run(b backuprun.Backup) backuprun.Result {
	s.T.Helper()
	if len(b.Tags) == 0 {
		b.Tags = []string{"job:" + s.job}
	}
	r, err := runBackup(s.Merchant, s.T.Context(), b, nil)
	s.check(err)
	return r
}

func (s settingsShop) paths(names ...string) backuprun.Backup {
	return backuprun.Backup{Paths: s.at(names...)}
}

func listOf(paths ...[]string) backuprun.Backup {
	all := slices.Concat(paths...)
	return backuprun.Backup{Paths: all, Archive: archiver.Options{Listed: all}}
}

// settingsChanges each return a job before and after a change. Both back up shop/orders.
func settingsChanges() map[string]func(s settingsShop, orders, cache []string) (before, after backuprun.Backup) {
	type pair = func(settingsShop, []string, []string) (backuprun.Backup, backuprun.Backup)
	paths := func(before, after []string) pair {
		return func(s settingsShop, _, _ []string) (backuprun.Backup, backuprun.Backup) {
			return s.paths(before...), s.paths(after...)
		}
	}
	change := func(edit func(settingsShop, *backuprun.Backup)) pair {
		return func(s settingsShop, _, _ []string) (backuprun.Backup, backuprun.Backup) {
			after := s.paths("shop")
			edit(s, &after)
			s.check(os.RemoveAll(s.at("shop/cache")[0])) // so that the orders are most of the path
			return s.paths("shop"), after
		}
	}
	rules := func(o func(settingsShop) archiver.Options) pair {
		return func(s settingsShop, _, _ []string) (backuprun.Backup, backuprun.Backup) {
			return s.paths("shop"), backuprun.Backup{Paths: s.at("shop"), Archive: o(s)}
		}
	}
	return map[string]pair{
		"a path more":     paths([]string{"shop/orders"}, []string{"shop/orders", "photos"}),
		"a path less":     paths([]string{"shop/orders", "photos"}, []string{"shop/orders"}),
		"a wider path":    paths([]string{"shop/orders"}, []string{"."}),
		"a narrower path": paths([]string{"."}, []string{"shop/orders"}),
		"an inner path":   paths([]string{"shop"}, []string{"shop", "shop/cache"}),
		"another host":    change(func(_ settingsShop, b *backuprun.Backup) { b.Host = "elsewhere" }),
		"another name and path": change(func(s settingsShop, b *backuprun.Backup) {
			b.Tags, b.Paths = []string{"job:new-" + s.job}, s.at("shop", "photos")
		}),
		"a pattern": rules(func(s settingsShop) archiver.Options {
			m, err := snapshot.NewMatcher([]string{"cache"}, nil)
			s.check(err)
			return archiver.Options{Exclude: m}
		}),
		"a marker": rules(func(settingsShop) archiver.Options {
			return archiver.Options{ExcludeIfPresent: []string{"39"}}
		}),
		"a shorter list": func(_ settingsShop, orders, cache []string) (backuprun.Backup, backuprun.Backup) {
			return listOf(orders, cache), listOf(orders, cache[:1])
		},
		"a folder in place of a list": func(s settingsShop, orders, _ []string) (backuprun.Backup, backuprun.Backup) {
			return listOf(orders), s.paths("shop")
		},
	}
}

// A change of settings raises no alarm by itself, and hides no loss that comes with it.
func TestNoChangeOfSettingsRestartsTheComparison(t *testing.T) {
	for _, device := range []string{"reads", "may only add", "has lost its notes"} {
		t.Run(device, func(t *testing.T) {
			shop := newLossShop(t)
			if device == "may only add" {
				shop.Merchant = shop.owner.Joined("till", devices.NewDevice{Rights: ledger.Append})
			}
			for name, change := range settingsChanges() {
				if device == "has lost its notes" && name != "a path more" && name != "a marker" {
					continue
				}
				for _, harmed := range []bool{false, true} {
					s := settingsShop{lossShop{shop.Merchant, shop.owner, t.TempDir()}, fmt.Sprintf("%x-%v", name, harmed)}
					s.fill("photos", "good", 12)
					before, after := change(s, s.fill("shop/orders", "good", 20), s.fill("shop/cache", "good", 40))
					good := s.run(before).ID()
					if device == "has lost its notes" {
						s.check(os.Remove(filepath.Join(s.Home.VaultDir("shop"), "censuses")))
					}
					if harmed {
						s.fill("shop/orders", "encrypted", 20)
					}
					got := s.run(after).Snapshot.Losses
					if harmed != (len(got) == 1) || len(got) > 1 || harmed && got[0].Before != good {
						t.Errorf("%s, harmed %v: the losses are %+v", name, harmed, got)
					}
				}
			}
		})
	}
}

func TestWhatGoesWithAChangeOfSettingsIsMissed(t *testing.T) {
	shop := newLossShop(t)
	next := func(job string) settingsShop {
		return settingsShop{lossShop{shop.Merchant, shop.owner, t.TempDir()}, job}
	}
	expect := func(what, good string, r backuprun.Result) {
		t.Helper()
		if got := r.Snapshot.Losses; len(got) != 1 || got[0].Before != good {
			t.Errorf("%s: the losses are %+v", what, got)
		}
	}

	s := next("emptied")
	s.fill("shop", "good", 3)
	s.fill("photos", "good", 3)
	good := s.run(s.paths("shop")).ID()
	s.check(os.RemoveAll(s.at("shop")[0]))
	s.fill("shop", "", 0)
	r := s.run(s.paths("shop", "photos"))
	if expect("an emptied path", good, r); len(r.Snapshot.Emptied) != 1 {
		t.Errorf("emptied are %q", r.Snapshot.Emptied)
	}

	s = next("find")
	found := s.fill("shop", "good", 40)
	good = s.run(listOf(found)).ID()
	for _, path := range found[2:] {
		s.check(os.Remove(path))
	}
	expect("files that find no longer lists", good, s.run(listOf(found[:2])))

	s = next("dump")
	good = s.run(backuprun.Backup{Name: "db.sql", Stream: bytes.NewReader(make([]byte, 90_000))}).ID()
	expect("a renamed dump", good, s.run(backuprun.Backup{Name: "shop.sql", Stream: bytes.NewReader(make([]byte, 900))}))

	s = next("needle")
	s.fill("cache", "good", 3000)
	s.fill("orders", "good", 12)
	good = s.run(s.paths(".")).ID()
	s.fill("orders", "encrypted", 12)
	expect("a small part of a large source", good, s.run(s.paths("orders")))

	s = next("widened")
	s.fill("shop", "good", 3)
	s.fill("photos", "good", 20)
	s.run(s.paths("shop"))
	good = s.run(s.paths(".")).ID()
	s.check(os.RemoveAll(s.at("photos")[0]))
	expect("what was added the night before", good, s.run(s.paths(".")))
}

func TestAJobKeepsItsAnswersOnlyForTheSamePath(t *testing.T) {
	s := settingsShop{newLossShop(t), "shop"}
	night := func(content string, paths ...string) backuprun.Result {
		s.fill("scratch", content, 20)
		s.fill("orders", content, 20)
		return s.run(s.paths(paths...))
	}
	first := night("a", "scratch").ID()
	s.decide(s.Merchant, first, backuprun.LossDecision{Accept: true, Always: true})
	night("b", "scratch", "orders")
	if got := night("c", "scratch", "orders").Snapshot.Losses; len(got) != 1 || string(got[0].Path) != s.at("orders")[0] {
		t.Fatalf("the losses are %+v", got)
	}
	s.decide(s.Merchant, first, backuprun.LossDecision{})
	isOfScratch := func(l snapshot.Loss) bool { return string(l.Path) == s.at("scratch")[0] }
	if got := night("d", "scratch", "orders").Snapshot.Losses; !slices.ContainsFunc(got, isOfScratch) {
		t.Errorf("after the answer was taken back, the losses are %+v", got)
	}
}
