package revocations

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/s3key"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type memory struct{ *tabletest.Memory }

func newMemory() memory { return memory{&tabletest.Memory{}} }

func (m memory) UpdateVital(ctx context.Context, change func(table.Tx) error) error {
	return m.Update(ctx, change)
}

// clone returns a table with the same rows, as a rewind would bring them back.
func (m memory) clone(t *testing.T) memory {
	other := newMemory()
	check(t, m.View(t.Context(), func(v table.View) error {
		return other.Update(t.Context(), func(tx table.Tx) error {
			for row, err := range v.Scan(nil) {
				if err != nil {
					return err
				}
				tx.Put(row)
			}
			return nil
		})
	}))
	return other
}

// fact is what the model knows of a command.
type fact struct {
	key     s3key.Key
	removal int    // its number; 0 for a revocation
	lifted  bool   // it is the end of that removal
	prefix  string // of a revocation
}

type facts map[fact]bool

func (known facts) refuse(key s3key.Key) bool {
	for f := range known {
		if f.key == key && f.removal > 0 && !known[fact{key: key, removal: f.removal, lifted: true}] {
			return true
		}
	}
	return false
}

// machine has real files and a real Keeper.
type machine struct {
	t       *testing.T
	file    string
	keeper  *Keeper
	working func() *accesskeys.Set
	knows   facts
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, file: filepath.Join(t.TempDir(), "s3-keys.toml"), knows: facts{}}
	m.start()
	return m
}

func (m *machine) start() {
	w, err := accesskeys.Watch(m.file, nil)
	check(m.t, err)
	m.keeper, err = NewKeeper(accesskeys.BookFile(filepath.Dir(m.file)), time.Now)
	check(m.t, err)
	m.working = m.keeper.Guard(w.Current, func(accesskeys.Key) {})
}

func hasKey(s *accesskeys.Set, key s3key.Key) bool {
	k, found := s.ByID(key.ID)
	return found && k.Secret == key.Secret
}

// state is a table with what the model says that it has.
type state struct {
	table memory
	has   facts
}

type story struct {
	*rand.Rand
	t        *testing.T
	machines []*machine
	vault    state
	earlier  []state
	files    [][]byte // key files that people have kept
	revoked  facts    // anywhere
	steps    []string
}

// Two of the keys share their ID.
func someKeys() []s3key.Key {
	return []s3key.Key{{ID: "shop", Secret: "first-secret"}, {ID: "shop", Secret: "second-secret"}, {ID: "till", Secret: "first-secret"}}
}

func somePrefixes() []string { return []string{"1/", "2/", "3/"} }

func pick[T any](s *story, all []T) T { return all[s.IntN(len(all))] }

func (s *story) add(m *machine) {
	key := pick(s, someKeys())
	_, err := accesskeys.Readd(s.t.Context(), m.file, accesskeys.Key{Name: key.ID, ID: key.ID, Secret: key.Secret})
	if errors.Is(err, accesskeys.ErrExists) {
		return
	}
	check(s.t, err)
	for f := range maps.Clone(m.knows) {
		if f.key == key && f.removal > 0 {
			m.knows[fact{key: key, removal: f.removal, lifted: true}] = true
		}
	}
	check(s.t, m.keeper.Save(s.t.Context())) // a lift may leave the key file as it is
}

func (s *story) remove(m *machine) {
	k, err := accesskeys.Remove(s.t.Context(), m.file, pick(s, someKeys()).ID)
	if !errors.Is(err, accesskeys.ErrNotFound) {
		check(s.t, err)
		m.knows[fact{key: s3key.Key{ID: k.ID, Secret: k.Secret}, removal: len(s.steps)}] = true
	}
}

func (s *story) revoke(m *machine) {
	set, err := accesskeys.Load(m.file)
	check(s.t, err)
	f := fact{key: pick(s, someKeys()), prefix: pick(s, somePrefixes())}
	if hasKey(set, f.key) {
		check(s.t, accesskeys.Revoke(s.t.Context(), m.file, f.key.ID, time.Now(), "shops/"+f.prefix))
		m.knows[f] = true
		s.revoked[f] = true
	}
}

// follow is a round of a standby.
func (s *story) follow(m *machine) {
	check(s.t, m.keeper.Look(s.t.Context(), s.vault.table))
	check(s.t, m.keeper.Save(s.t.Context()))
	maps.Copy(m.knows, s.vault.has)
}

// write is a round of the writer. One that fails is repeated in a later step.
func (s *story) write(m *machine) {
	s.follow(m)
	if s.IntN(4) == 0 {
		_ = m.keeper.Share(s.t.Context(), away{s.vault.table}) // it fails only if it has something to write
		return
	}
	check(s.t, m.keeper.Share(s.t.Context(), s.vault.table))
	maps.Copy(s.vault.has, m.knows)
}

type away struct{ memory }

func (away) UpdateVital(context.Context, func(table.Tx) error) error { return table.ErrUnavailable }

func (s *story) keepCopies(m *machine) {
	if text, err := os.ReadFile(m.file); err == nil {
		s.files = append(s.files, text)
	}
	s.earlier = append(s.earlier, state{s.vault.table.clone(s.t), maps.Clone(s.vault.has)})
}

func (s *story) putOldFile(m *machine) { check(s.t, os.WriteFile(m.file, pick(s, s.files), 0o600)) }

func (s *story) rewind(*machine) {
	then := pick(s, s.earlier)
	s.vault = state{then.table.clone(s.t), maps.Clone(then.has)}
}

func (s *story) move(*machine) {
	b, err := Read(s.t.Context(), s.vault.table)
	check(s.t, err)
	s.vault.table = newMemory()
	check(s.t, Write(s.t.Context(), s.vault.table, b, time.Now()))
}

func (s *story) replace(m *machine) {
	*m = *newMachine(s.t)
	s.putOldFile(m)
	s.follow(m)
}

func (s *story) step() {
	steps := []struct {
		name string
		do   func(*machine)
	}{
		{"add", s.add}, {"add", s.add}, {"remove", s.remove}, {"revoke", s.revoke}, {"follow", s.follow}, {"write", s.write}, {"write", s.write},
		{"keep copies", s.keepCopies}, {"put an old file", s.putOldFile}, {"rewind", s.rewind}, {"move", s.move},
		{"restart", (*machine).start}, {"replace", s.replace},
	}
	next, i := pick(s, steps), s.IntN(len(s.machines))
	s.steps = append(s.steps, fmt.Sprint(next.name, " at ", i))
	next.do(s.machines[i])
}

// judge returns how many keys a machine rightly refuses although its file has them.
func (s *story) judge(m *machine, issued time.Time) (refused int) {
	inFile, err := accesskeys.Load(m.file)
	check(s.t, err)
	working := m.working()
	for _, key := range someKeys() {
		works := hasKey(working, key)
		if want := hasKey(inFile, key) && !m.knows.refuse(key); works != want {
			s.t.Fatalf("%v works: %t, after %s", key, works, strings.Join(s.steps, ", "))
		}
		if works {
			s.judgeDerived(m, key, issued)
		} else if hasKey(inFile, key) {
			refused++
		}
	}
	return refused
}

func (s *story) judgeDerived(m *machine, parent s3key.Key, issued time.Time) {
	for _, prefix := range somePrefixes() {
		derived, err := s3key.Derive(parent, s3key.Limits{Bucket: "shops", Prefix: prefix, Rights: s3key.Read, Issued: issued, End: issued.Add(24 * time.Hour)})
		check(s.t, err)
		_, err = m.working().Signer(derived.ID, time.Now())
		f := fact{key: parent, prefix: prefix}
		isRevived := m.knows[f] && !errors.Is(err, accesskeys.ErrRevoked)
		isWronged := !s.revoked[f] && err != nil
		if isRevived || isWronged {
			s.t.Fatalf("the key for %s of %v gets %v, after %s", prefix, parent, err, strings.Join(s.steps, ", "))
		}
	}
}

// A machine refuses exactly the keys whose removal has reached it and whose lift has not, and all derived keys whose
// revocation has reached it. Old key files, restarts, moves and rewinds of the table change nothing of that.
func TestARemovedOrRevokedKeyStaysRefused(t *testing.T) {
	seed, issued, refused := seeded.Seed(t), time.Now().Add(-time.Minute), 0
	for n := range uint64(20) {
		s := &story{Rand: rand.New(rand.NewPCG(seed, n)), t: t, vault: state{newMemory(), facts{}}, revoked: facts{}}
		s.machines = []*machine{newMachine(t), newMachine(t)}
		s.add(s.machines[0])
		s.keepCopies(s.machines[0])
		for range 80 {
			s.step()
			for _, m := range s.machines {
				refused += s.judge(m, issued)
			}
		}
	}
	if refused == 0 {
		t.Error("no story has brought a removed key back into a file")
	}
}
