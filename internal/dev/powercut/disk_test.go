package powercut

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// run runs shell commands in a folder. There, `sync FILE` flushes one file or folder.
func run(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// list returns a folder's tree as "a/ a/b=content".
func list(t *testing.T, dir string) string {
	t.Helper()
	var found []string
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil, path == ".":
		case e.IsDir():
			found = append(found, path+"/")
		default:
			var content []byte
			content, err = os.ReadFile(filepath.Join(dir, path))
			found = append(found, path+"="+string(content))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(found, " ")
}

func TestOnlyWhatWasFlushedSurvives(t *testing.T) {
	const before = "a/ a/f=old b/"
	for script, want := range map[string]string{
		"printf new >g":                             before,
		"printf new >g; sync g":                     before,
		"printf new >g; sync .":                     before + " g=",
		"printf new >g; sync -d g; sync .":          before + " g=new",
		"printf new | dd of=g oflag=dsync; sync .":  before + " g=new",
		"printf er >>a/f; sync a":                   before,
		"printf er >>a/f; sync a/f; printf x >>a/f": "a/ a/f=older b/",
		"printf n >a/f":                             before,
		"printf n >a/f; sync a/f":                   "a/ a/f=n b/",
		"rm a/f":                                    before,
		"rm a/f; sync a":                            "a/ b/",
		"rm -r a; sync .":                           "b/",
		"mkdir c; printf new >c/g; sync c/g c":      before,
		"mkdir c; printf new >c/g; sync c/g c .":    before + " c/ c/g=new",
		"printf new >a/g; mv a/g a/f; sync a":       "a/ a/f= b/",
		"printf new >a/g; sync a/g; mv a/g a/f":     before,
		"mv a/f b; sync b":                          before + " b/f=old",
		"mv a/f b; sync a":                          "a/ b/",
		"mv a/f b; sync b a":                        "a/ b/ b/f=old",
		"ln a/f b/g; printf er >>b/g; sync b/g b":   "a/ a/f=older b/ b/g=older",
		"ln -s a/f g; cp a/f b; sync . b/f b":       before + " b/f=old g=old",
		"mv a c; sync .; printf er >>c/f; sync c/f": "b/ c/ c/f=older",
	} {
		t.Run(script, func(t *testing.T) {
			d := New(t)
			run(t, d.Dir, "mkdir a b; printf old >a/f")
			d.FlushAll()
			run(t, d.Dir, script)
			if got := list(t, d.Image(t, Cut{d.Now(), Nothing})); got != want {
				t.Errorf("a cut leaves %q, want %q", got, want)
			}
			if got, live := list(t, d.Image(t, Cut{d.Now(), Everything})), list(t, d.Dir); got != live {
				t.Errorf("a kill leaves %q, want %q", got, live)
			}
		})
	}
}

// Each of these ways to replace a file ends well, but only the first is safe at every step.
func TestEachCutFindsAMissingBarrier(t *testing.T) {
	for script, want := range map[string][]string{
		"printf new >g; sync g; mv g f; sync .":       {"f=new", "f=old"},
		"printf new >g; mv g f; sync f .":             {"f=", "f=new", "f=old"},
		"printf new >g; sync g; rm f; mv g f; sync .": {"", "f=new", "f=old"},
	} {
		d := New(t)
		run(t, d.Dir, "printf old >f")
		d.FlushAll()
		run(t, d.Dir, script)
		done, found := d.Now(), map[string]bool{}
		d.EachCut(t, func(cut Cut) {
			run(t, d.Dir, "rm -f g")
			got := list(t, d.Dir)
			found[got] = true
			if cut.Step >= done && got != "f=new" {
				t.Errorf("%s: ends with %q", script, got)
			}
		})
		if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, want) {
			t.Errorf("%s: cuts leave %q, want %q", script, got, want)
		}
	}
}

func TestEachCutVisitsEveryNoticedStep(t *testing.T) {
	d := New(t)
	run(t, d.Dir, "printf 1 >f")
	noticed := d.Now()
	run(t, d.Dir, "printf 2 >>f; printf 3 >>f; printf 4 >>f")
	var steps []Step
	d.EachCut(t, func(cut Cut) { steps = append(steps, cut.Step) }, Nothing)
	if want := []Step{0, noticed, noticed + 1}; !slices.Equal(steps, want) {
		t.Errorf("steps %v, want %v", steps, want)
	}
}

func TestAJournalKeepsNamesWithoutData(t *testing.T) {
	d := New(t)
	run(t, d.Dir, "mkdir a; printf new >a/f")
	if got := list(t, d.Image(t, Cut{d.Now(), Names})); got != "a/ a/f=" {
		t.Errorf("a cut leaves %q", got)
	}
}

func TestUnflushedNamesWhatACutTakesBack(t *testing.T) {
	d := New(t)
	run(t, d.Dir, "mkdir a; touch a/grown a/gone a/same")
	d.FlushAll()
	run(t, d.Dir, "printf x >>a/grown; rm a/gone; touch a/brief; rm a/brief; mkdir b; touch b/f; sync b/f b")
	if written, removed := d.Unflushed(); !slices.Equal(written, []string{"a/grown", "b"}) || !slices.Equal(removed, []string{"a/gone"}) {
		t.Errorf("written %q, removed %q", written, removed)
	}
	run(t, d.Dir, "sync a/grown a .")
	if written, removed := d.Unflushed(); written != nil || removed != nil {
		t.Errorf("after the flushes: written %q, removed %q", written, removed)
	}
}

func TestASeedChoosesAPart(t *testing.T) {
	d := New(t)
	whole := bytes.Repeat([]byte("x"), 8*sectorSize)
	if err := os.WriteFile(filepath.Join(d.Dir, "f"), whole, 0o640); err != nil {
		t.Fatal(err)
	}
	cut, kinds := Cut{d.Now(), Some}, map[string]bool{}
	for d.seed = range 100 {
		got := list(t, d.Image(t, cut))
		if again := list(t, d.Image(t, cut)); again != got {
			t.Fatalf("seed %d leaves %q and then %q", d.seed, got, again)
		}
		kind := string(slices.Compact([]byte(got)))
		if len(got) == len("f=")+len(whole) {
			kind += " in full length"
		}
		kinds[kind] = true
	}
	want := []string{"", "f=", "f=\x00x in full length", "f=x", "f=x in full length"}
	if got := slices.Sorted(maps.Keys(kinds)); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// A mapped database works while the garbage collector runs, and its own flushes are seen.
func TestADatabaseKeepsItsCommits(t *testing.T) {
	d := New(t)
	path := filepath.Join(d.Dir, "db")
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	d.FlushAll()
	var committed []Step
	for i := range byte(5) {
		go runtime.GC()
		err = errors.Join(err, db.Update(func(tx *bolt.Tx) error {
			_, err := tx.CreateBucket([]byte{i})
			return err
		}))
		committed = append(committed, d.Now())
	}
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	d.EachCut(t, func(cut Cut) {
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		_ = db.View(func(tx *bolt.Tx) error {
			for i, step := range committed {
				if cut.Step >= step && tx.Bucket([]byte{byte(i)}) == nil {
					t.Errorf("commit %d is lost", i)
				}
			}
			return nil
		})
	})
}
