package tablestore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/internal/ident"
)

func TestConformance(t *testing.T) {
	tabletest.Run(t, func(t *testing.T) table.Store { return start(t, memvault.New(twoOfFour, 4), 1) })
}

func TestALoneObjectIsOneSmallRecord(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		objects{}.put(g, "a", 10<<10)
		time.Sleep(time.Second)
		stored := 0
		for _, n := range v.Nodes {
			for _, p := range n.Uncovered() {
				stored += len(p)
			}
		}
		if st := g.Stats(); st.Records != 1 || v.Calls("Append") != 4 || stored >= 30_000 || st.Uncommitted != int64(stored/2) {
			t.Errorf("%d appends store %d bytes: %+v", v.Calls("Append"), stored, st)
		}
	})
}

func TestTheTableOutlivesItsGateway(t *testing.T) {
	for _, code := range []erasure.Code{{K: 1, N: 2}, twoOfFour, {K: 3, N: 7}} {
		memvault.Bubble(t, func(t *testing.T) {
			v, o := memvault.New(code, code.N), objects{}
			g := start(t, v, 1)
			o.put(g, "committed", 70_000)
			g.commit()
			o.put(g, "open", 1<<20+1)
			o.areInVault(t, v)
			g.kill()
			g = start(t, v, 1, in(g.dir))
			o.put(g, "after a crash", 1)
			g.kill()
			g = start(t, v, 1)
			o.put(g, "after a total loss", 0)
			o.areIn(t, g)
			g.stop()
			keepOnlyNewest(v)
			fences := v.Calls("Fence")
			if o.areIn(t, start(t, v, 1)); v.Calls("Fence") != fences {
				t.Error("a start after a shutdown has fenced")
			}
		})
	}
}

func TestALongStreamSpansLogsWithADeadHolder(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1, func(c *tablestore.Config) { c.CommitAfter = 36 << 20 }), objects{}
		v.Nodes[0].Set(memvault.Down)
		o.put(g, "long", 37<<20)
		o.areIn(t, g)
		eventually(t, "its size leads to a commit", func() bool { return g.Stats().Uncommitted == 0 })
		if all := v.Entries(); len(all[len(all)-1].Closed) != 2 {
			t.Errorf("37 MiB are %d logs", len(all[len(all)-1].Closed))
		}
	})
}

func TestAMinorityDelaysNothing(t *testing.T) {
	for _, mode := range []memvault.Mode{memvault.Down, memvault.Hung, memvault.Lying, memvault.Leaving, memvault.Full} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1), objects{}
			o.put(g, "before", 300_000)
			time.Sleep(time.Second)
			v.Nodes[0].Set(mode)
			began := time.Now()
			if o.put(g, "during", 300_000); time.Since(began) > 0 {
				t.Errorf("mode %d: a write took %v", mode, time.Since(began))
			}
			if o.areIn(t, g); time.Since(began) > time.Second {
				t.Errorf("mode %d: reading took %v", mode, time.Since(began))
			}
			v.Nodes[0].Set(memvault.Up)
			o.put(g, "after", 1)
			eventually(t, "the holder has all rows", func() bool { return len(g.Stats().Behind) == 0 || g.Stats().Commits > 1 })
			g.commit()
			v.Nodes[1].Set(memvault.Down)
			v.Nodes[2].Set(memvault.Down)
			o.areInVault(t, v)
		})
	}
}

func TestHalfOfTheNodesLeaveStaleReads(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 300_000)
		time.Sleep(time.Second)
		v.Nodes[0].Set(memvault.Down)
		v.Nodes[1].Set(memvault.Hung)
		if err := g.tryDelete("none"); !errors.Is(err, table.ErrUnavailable) {
			t.Fatalf("a write returned %v", err)
		}
		began := time.Now()
		if err := g.tryDelete("a"); !errors.Is(err, table.ErrUnavailable) || time.Since(began) > 0 || !g.State().Stale {
			t.Fatalf("the next write returned %v after %v, in %+v", err, time.Since(began), g.State())
		}
		o.areIn(t, g)
		g.kill()
		if g = start(t, v, 1); g.State().Writable || !g.State().Stale || g.State().Why == "" {
			t.Errorf("a restart gives %+v", g.State())
		}
		o.areIn(t, g)
		v.Nodes[1].Set(memvault.Up)
		eventually(t, "it writes", g.writes)
		o.put(g, "b", 1)
		o.areInVault(t, v)
	})
}

func TestFullNodesRefuseWritesOnly(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		for _, n := range v.Nodes {
			n.Set(memvault.Full)
		}
		for range 3 {
			if err := g.tryDelete("none"); !errors.Is(err, table.ErrFull) {
				t.Fatalf("a write returned %v", err)
			}
			time.Sleep(time.Minute)
		}
		if st := g.Stats(); st.Stale || st.Uncommitted > 0 || st.Epochs != 2 {
			t.Errorf("one restart should have closed the logs: %+v", st)
		}
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
		}
		eventually(t, "it writes", g.writes)
		o.areInVault(t, v)
	})
}

func TestSeatsChangeWhileWritesGoOn(t *testing.T) {
	inVault(t, 6, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		v.Nodes[0].Set(memvault.Leaving)
		v.Nodes[5].Set(memvault.Down)
		for i := range 10 {
			o.put(g, fmt.Sprint(i), 100)
			time.Sleep(time.Second)
		}
		if st := g.Stats(); st.Epochs != 1 || len(st.Behind) > 0 || len(v.Nodes[4].Uncovered()) != 1 {
			t.Fatalf("the spare node has no seat: %+v", st)
		}
		g.kill()
		v.Nodes[1].Set(memvault.Down)
		v.Nodes[0].Wipe()
		if g = start(t, v, 1); !g.writes() {
			t.Fatalf("%+v", g.Stats())
		}
		o.areIn(t, g)
	})
}

func TestAnUploadEndsWithItsEpoch(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 1)
		v.Nodes[0].Set(memvault.Down)
		v.Nodes[1].Set(memvault.Full)
		v.Nodes[2].Set(memvault.Full)
		u := g.NewUpload()
		if err := u.Add(t.Context(), noise(100)); err != nil || g.tryDelete("none") == nil {
			t.Fatal(err)
		}
		eventually(t, "it has restarted", func() bool { return g.Stats().Epochs == 2 })
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
		}
		o.put(g, "b", 1)
		if err := g.name("cut off", u); !errors.Is(err, table.ErrUnavailable) || u.Add(t.Context(), noise(1)) == nil {
			t.Errorf("the upload was taken: %v", err)
		}
		o.areInVault(t, v)
	})
}

func TestALastingUploadOutlivesItsEpoch(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{"slow": noise(3000)}
		u, idle, ctx := g.NewUpload(), g.NewUpload(), table.Lasting(t.Context(), time.Now().Add(time.Hour))
		o["idle"] = noise(10)
		if err := errors.Join(u.Add(ctx, o["slow"][:1000]), idle.Add(ctx, o["idle"])); err != nil {
			t.Fatal(err)
		}
		g.commit()
		for _, n := range v.Nodes {
			n.Set(memvault.Leaving)
		}
		added := make(chan error, 1)
		go func() { added <- u.Add(ctx, o["slow"][1000:2000]) }()
		time.Sleep(time.Minute)
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
		}
		eventually(t, "it has restarted", func() bool { return g.Stats().Epochs > 1 })
		if err := <-added; err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			o.put(g, fmt.Sprint(i), 1000)
			g.commit()
			keepOnlyNewest(v)
		}
		if err := errors.Join(u.Add(ctx, o["slow"][2000:]), g.name("slow", u), g.name("idle", idle)); err != nil {
			t.Fatal(err)
		}
		o.areInVault(t, v)
	})
}

func TestCommitsKeepExactlyWhatIsNeeded(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{"slow": noise(5000)}
		u := g.NewUpload()
		if err := u.Add(t.Context(), o["slow"]); err != nil {
			t.Fatal(err)
		}
		for i := range 4 {
			o.put(g, fmt.Sprint(i), 1000)
			if i == 0 {
				delete(o, "0")
				_ = g.tryDelete("0")
			}
			g.commit()
			keepOnlyNewest(v)
		}
		if err := g.name("slow", u); err != nil {
			t.Fatal(err)
		}
		u.Close()
		o.areInVault(t, v)
		for key := range o {
			if err := g.tryDelete(key); err != nil {
				t.Fatal(err)
			}
		}
		g.commit()
		g.commit()
		if all := v.Entries(); len(all[len(all)-1].Segments()) > 1 {
			t.Errorf("an empty table needs %d segments", len(all[len(all)-1].Segments()))
		}
	})
}

func TestACommitCostsWhatHasChanged(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		change := func(from, to int, gone bool) {
			err := g.Update(t.Context(), func(tx table.Tx) error {
				for i := from; i < to; i++ {
					if key := fmt.Sprint(i); gone {
						tx.Delete([]byte(key))
						delete(o, key)
					} else {
						tx.Put(table.Row{Key: []byte(key), Value: noise(1000)})
						o[key] = nil
					}
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		change(0, 2500, false)
		g.commit()
		for i := range 16 {
			change(2500+i, 2501+i, false)
			change(i, i+1, true)
			g.commit()
			keepOnlyNewest(v)
			last := v.Entries()[i+3]
			if d, err := erasure.ParseDescriptor(last.Closed[0].Descriptor); err != nil || d.Size > 60_000 || len(last.Needs) > 6 {
				t.Fatalf("commit %d has %d bytes, and needs %d segments: %v", i, d.Size, len(last.Needs), err)
			}
		}
		g.kill()
		g = start(t, v, 1) // the index of changes is rebuilt with the table
		for i := range 8 {
			change(100+i, 102+i, true)
			g.commit()
		}
		o.areInVault(t, v)
	})
}

func TestCommitsComeByThemselves(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		time.Sleep(61 * time.Minute)
		objects{}.put(g, "a", 1)
		time.Sleep(59 * time.Minute)
		before := len(v.Entries())
		if time.Sleep(2 * time.Minute); before != 2 || len(v.Entries()) != 3 || !g.Stats().Since.IsZero() {
			t.Errorf("%d commits, and then %d", before, len(v.Entries()))
		}
	})
}

func TestAnUnknownOutcomeIsResolved(t *testing.T) {
	for _, final := range []bool{false, true} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1), objects{}
			o.put(g, "a", 100)
			g.client.Intercept(func(method string, done bool) error {
				if method == "Commit" && done == final {
					return memvault.ErrDown
				}
				return nil
			})
			if _, err := g.Commit(t.Context()); err == nil {
				t.Fatal("the commit has succeeded")
			}
			g.client.Intercept(nil)
			o.put(g, "b", 100)
			g.commit()
			keepOnlyNewest(v)
			if o.areInVault(t, v); g.Stats().Epochs != 1 || g.Stats().Uncommitted > 0 {
				t.Errorf("%+v", g.Stats())
			}
		})
	}
}

func TestASecondWriterIsRefused(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		for name, c := range map[string]struct {
			device byte
			option option
			want   error
		}{
			"same folder":    {1, in(g.dir), tablestore.ErrLocked},
			"same device":    {1, in(""), tablestore.ErrOtherWriter},
			"another device": {2, in(""), tablestore.ErrOtherWriter},
			"other words":    {2, func(c *tablestore.Config) { c.Owner = memvault.Key(7) }, tablestore.ErrOtherWriter},
		} {
			if _, err := tryStart(t, v.Client(c.device), c.option); !errors.Is(err, c.want) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if (objects{}).put(g, "a", 1); len(v.Entries()) != 2 {
			t.Errorf("the refused have left %d commits", len(v.Entries())-2)
		}
	})
}

func TestTheWordsTakeOver(t *testing.T) {
	for _, device := range []byte{1, 2} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			old, o := start(t, v, 1), objects{}
			o.put(old, "committed", 100)
			old.commit()
			o.put(old, "open", 100)
			old.client.CrashAfter(0) // it is cut off, and lives
			g := start(t, v, device, withWords(v))
			if !g.writes() || !old.State().Stale {
				t.Fatalf("the successor is %+v while the old writer is %+v", g.State(), old.State())
			}
			o.put(g, "new", 100)
			old.client.CrashAfter(-1)
			eventually(t, "the old writer only reads", func() bool { return errors.Is(old.tryDelete("open"), table.ErrReadOnly) })
			eventually(t, "it follows", func() bool { got, _ := readAll(t.Context(), old); return o.equal(got) })
			g.stop()
			keepOnlyNewest(v)
			o.areIn(t, start(t, v, device))
		})
	}
}

// A successor claims and recovers between the old writer's fence and its commit.
func TestTheCheckStopsARestartThatWasOvertaken(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		start(t, v, 1).stop()
		client, overtaken := v.Client(1), false
		client.Intercept(func(method string, done bool) error {
			if method == "Commit" && !done && !overtaken {
				overtaken = true
				start(t, v, 2, withWords(v))
			}
			return nil
		})
		if _, err := tryStart(t, client); !errors.Is(err, tablestore.ErrOtherWriter) {
			t.Errorf("both write: %v", err)
		}
	})
}

func TestADoubtfulCut(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		v.Nodes[3].Set(memvault.Down)
		o.put(g, "a", 100)
		g.kill()
		v.Nodes[3].Set(memvault.Up)
		v.Nodes[0].Wipe()
		v.Nodes[1].Set(memvault.Down)
		g = start(t, v, 1, in(g.dir))
		var unheard *tablestore.UnheardError
		if time.Sleep(time.Minute); g.State().Writable || !errors.As(g.Stats().Trouble, &unheard) || !slices.Equal(unheard.Seats, []tablestore.Seat{v.Nodes[1].Seat}) {
			t.Fatalf("a writer that knows better has not waited: %+v", g.Stats())
		}
		g.kill()
		g = start(t, v, 1, in(g.dir), func(c *tablestore.Config) { c.Without = []ident.PublicKey{v.Nodes[1].Operator} })
		if st := g.Stats(); !st.Writable || st.Losses != 1 {
			t.Errorf("the loss is not told: %+v", st)
		}
	})
}

// A restart that fails has read a record which was never acknowledged. That is no reason to wait for its holder.
func TestARecordThatWasOnlyReadMayBeCutOff(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		time.Sleep(time.Second)
		v.Nodes[2].Set(memvault.Down)
		v.Nodes[3].Set(memvault.Down)
		_ = g.tryPut("never acknowledged", noise(100))
		g.kill()
		start(t, v, 1, in(g.dir)).kill()
		v.Nodes[0].Set(memvault.Down)
		v.Nodes[2].Set(memvault.Up)
		v.Nodes[3].Set(memvault.Up)
		g = start(t, v, 1, in(g.dir))
		if st := g.Stats(); !st.Writable || st.Losses > 0 || st.DoubtfulCuts != 1 {
			t.Fatalf("%+v", st)
		}
		o.areIn(t, g)
	})
}

func TestCopiesAtMembersCount(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		time.Sleep(time.Second)
		g.kill()
		for _, n := range v.Nodes[:3] {
			for name, data := range n.Uncovered() {
				name.Copy = 1
				v.Nodes[3].Plant(name, data)
			}
			n.Wipe()
		}
		g = start(t, v, 1)
		o.areIn(t, g)
		o.areInVault(t, v)
	})
}

func TestLeftoversAreSwept(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		time.Sleep(time.Second)
		for _, n := range v.Nodes[1:] {
			n.Set(memvault.Down)
		}
		_ = g.tryPut("cut off", noise(100))
		g.kill()
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
		}
		if g = start(t, v, 2, withWords(v)); len(v.Nodes[0].Uncovered()) != 1 {
			t.Fatal("nothing is left over")
		}
		time.Sleep(2*time.Hour + time.Minute)
		g.commit()
		if left := v.Nodes[0].Uncovered(); len(left) > 0 {
			t.Errorf("%d files are left", len(left))
		}
		g.commit()
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}

func TestAReadingGatewayFollows(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		reader, o := start(t, v, 3, func(c *tablestore.Config) { c.Device = ident.PrivateKey{} }), objects{}
		g := start(t, v, 1)
		for i := range 6 {
			o.put(g, fmt.Sprint(i), 1000)
			switch i {
			case 2:
				g.commit()
				o.put(g, "between", 1)
				g.commit()
			case 4:
				g.kill()
				g = start(t, v, 1, in(g.dir))
			}
			eventually(t, "the reader has it", func() bool { got, _ := readAll(t.Context(), reader); return o.equal(got) })
		}
		if err := reader.tryDelete("0"); !errors.Is(err, table.ErrReadOnly) || !reader.State().Stale {
			t.Errorf("%v in %+v", err, reader.State())
		}
	})
}

func TestAHolderCannotForgeARecord(t *testing.T) {
	memvault.Bubble(t, func(t *testing.T) {
		// Another vault has the same keys for content. Its first record would continue the chain, but for the signature.
		v, other := memvault.New(twoOfFour, 4), memvault.New(twoOfFour, 4)
		g := start(t, v, 1)
		objects{}.put(start(t, other, 2), "forged", 1)
		time.Sleep(time.Second)
		g.kill()
		for _, n := range other.Nodes {
			for name, data := range n.Uncovered() {
				name.Lane, name.Copy = g.client.Device.Public(), 1
				v.Nodes[0].Plant(name, data)
			}
		}
		objects{}.areIn(t, start(t, v, 1))
	})
}

func TestARotationAppliesWithinMinutes(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		v.Rotate()
		time.Sleep(2 * time.Minute)
		o.put(g, "a", 100)
		g.kill()
		var all tablestore.Terms
		v.Amend(func(t *tablestore.Terms) {
			all = *t
			t.Identities = t.Identities[:1]
			t.Recipient = t.Identities[0].Recipient()
		})
		if g = start(t, v, 1); g.State().Writable {
			t.Fatal("the old key opens the record, or it was cut off")
		}
		v.Amend(func(t *tablestore.Terms) { *t = all })
		eventually(t, "it writes", g.writes)
		o.areIn(t, g)
	})
}

func TestAnUnusableCommitIsNotSkipped(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		objects{}.put(g, "a", 1)
		newest := g.commit()
		g.kill()
		v.Release(func(e memvault.Entry) bool { return e.Entry == newest.Entry })
		if _, err := tryStart(t, v.Client(1)); !errors.Is(err, tablestore.ErrUnusable) {
			t.Errorf("a start returned %v", err)
		}
	})
}

func TestADamagedLocalCopyIsRebuilt(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a long key to find", 100)
		g.stop()
		path := filepath.Join(g.dir, "table.db")
		for _, damage := range []func([]byte) []byte{
			func(p []byte) []byte { return bytes.ReplaceAll(p, []byte("long key"), []byte("long kez")) },
			func(p []byte) []byte { return p[:100] },
		} {
			p, err := os.ReadFile(path)
			if err := errors.Join(err, os.WriteFile(path, damage(p), 0o600)); err != nil {
				t.Fatal(err)
			}
			g = start(t, v, 1, in(g.dir))
			eventually(t, "it can be read", func() bool { _, err := readAll(t.Context(), g); return err == nil && g.writes() })
			o.areIn(t, g)
			g.stop()
		}
	})
}

func TestNeighboursAreFetchedTogether(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		for i := range 200 {
			o.put(g, fmt.Sprintf("%03d", i), 50)
		}
		for _, method := range []string{"Read", "ReadRow"} {
			before := v.Calls(method)
			s, err := tablestore.OpenNewest(t.Context(), v.Client(9), t.TempDir())
			if err != nil || !s.Complete {
				t.Fatal(err)
			}
			var chunks []table.Chunk
			_ = s.View(t.Context(), func(v table.View) error {
				for row := range v.Scan(nil) {
					chunks = append(chunks, row.Chunks...)
				}
				return nil
			})
			read := 0
			err = s.Read(t.Context(), chunks, func(int, []byte) error { read++; return nil })
			if calls := v.Calls(method) - before; errors.Join(err, s.Close()) != nil || read != 200 || calls == 0 || calls > 8 {
				t.Errorf("%d chunks in as many records took %d calls of %s: %v", read, calls, method, err)
			}
			g.commit()
		}
	})
}

func TestOpenLogsFromFiles(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		if _, err := tablestore.Inspect(t.Context(), v.Client(9)); !errors.Is(err, tablestore.ErrNoTable) {
			t.Errorf("an empty vault: %v", err)
		}
		g, o := start(t, v, 1), objects{}
		v.Nodes[0].Set(memvault.Down)
		o.put(g, "a", 100_000)
		r, err := tablestore.Inspect(t.Context(), v.Client(9))
		if err != nil || !r.Running || !r.Restartable || r.Uncommitted != g.Stats().Uncommitted || len(r.Behind) != 1 || r.Since.IsZero() {
			t.Errorf("%+v, %v", r, err)
		}
		s, err := tablestore.OpenFrom(t.Context(), v.Client(9), func(ident.PublicKey, uint64) journal.Source { return filesOf(v.Nodes[2:]) }, t.TempDir())
		if err != nil || !s.Complete {
			t.Fatal(err)
		}
		defer s.Close()
		o.areIn(t, s)
	})
}

func filesOf(nodes []*memvault.Node) journal.SourceFunc {
	return func(log uint64) (rows []journal.Row) {
		for _, n := range nodes {
			for name, p := range n.Uncovered() {
				if name.Number == log {
					rows = append(rows, journal.Row{Index: name.Row, Size: int64(len(p)), Read: func(_ context.Context, offset, size int64) ([]byte, error) {
						return p[offset : offset+size], nil
					}})
				}
			}
		}
		return rows
	}
}
