//go:build slow

package mount

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
)

// mounted serves a tree at the folder mnt of a new working directory.
func mounted(t *testing.T, tr *tree.Tree, o Options) (stop func(), wait func() error) {
	t.Chdir(t.TempDir())
	sh(t, "mkdir mnt; chmod 755 .")
	ctx, stop := context.WithCancel(t.Context())
	events := make(chan error, 2)
	o.Ready = func() { events <- nil }
	go func() { events <- Serve(ctx, tr, "mnt", o) }()
	if err := <-events; errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	wait = sync.OnceValue(func() error { return <-events })
	t.Cleanup(func() {
		if err := errors.Join(wait(), CheckFolder("mnt")); err != nil {
			t.Error(err)
		}
	})
	return stop, wait
}

func sh(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.Command("sh", "-c", "export LC_ALL=C; "+script).CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func expect(t *testing.T, script, end string) {
	t.Helper()
	if got := sh(t, script); !strings.HasSuffix(got, end) {
		t.Errorf("%s: %.300q, want %q", script, got, end)
	}
}

func TestTools(t *testing.T) {
	var v treetest.Vault
	one, two, other, sparse := v.File("one", "nee", "dle"), v.File("two", "nee", "dle"), v.File("other", "hay"), v.File("sparse", "x")
	one.Link, two.Link, other.Link = [2]int64{1, 1}, [2]int64{1, 1}, [2]int64{1, 1}
	other.Xattrs = []snapshot.Xattr{{Name: []byte("user.a"), Value: []byte("b")}}
	sparse.Size, sparse.Extents = 2<<20, []int64{1 << 20, 1}
	var many []snapshot.Node
	for i := range 400 {
		many = append(many, v.File(fmt.Sprint(i)))
	}
	v.Add(v.Dir("d", one, v.Dir("\xff", two), other, sparse, treetest.Link("link", "one")), v.Dir("many", many...))
	mounted(t, v.Serve(t), Options{})
	expect(t, "grep -rl needle mnt/hosts/till/latest/d | wc -l", "2")
	expect(t, "ls -a mnt/latest/many | uniq | wc -l", "402")
	expect(t, "cp -a mnt/latest/d . && diff -r mnt/latest/d d && stat -c '%h %a %Y' d/one", fmt.Sprint("2 640 ", treetest.Modified))
	expect(t, "cat d/other; tr -d '\\0' < d/sparse; readlink d/link", "hayxone")
	expect(t, "! touch mnt/latest/new", "Read-only file system")
	expect(t, "! cat mnt/latest/none", "No such file or directory")
	p := make([]byte, 1)
	if _, err := unix.Getxattr("mnt/latest/d/other", "user.a", p); err != nil || p[0] != 'b' {
		t.Errorf("attribute %q, %v", p, err)
	}
	const flags = unix.ST_RDONLY | unix.ST_NOSUID | unix.ST_NODEV
	var st unix.Statfs_t
	if err := unix.Statfs("mnt", &st); err != nil || st.Flags&flags != flags {
		t.Errorf("flags %b, %v", st.Flags, err)
	}
}

// The kernel remembers a link's target for as long as its inode lives.
func TestLatestFollowsANewSnapshot(t *testing.T) {
	var v treetest.Vault
	v.Add(v.File("f", "old"))
	tr := v.Serve(t)
	mounted(t, tr, Options{})
	expect(t, "cat mnt/latest/f", "old")
	v.Add(v.File("f", "new"))
	if err := tr.Refresh(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect(t, "ls mnt >/dev/null; cat mnt/latest/f", "new") // a listing renews the names at once
}

func TestWhatCannotBeReadIsEIO(t *testing.T) {
	var v treetest.Vault
	lost := v.Dir("lost", v.File("z"))
	v.Add(v.File("f", strings.Repeat("a", 5000), "gone", "end"), lost, v.Parted("torn", v.Dir("", v.File("a")), lost))
	v.Lose(lost.Tree)
	v.Lose(v.Put([]byte("gone")))
	mounted(t, v.Serve(t), Options{})
	for _, script := range []string{"cat f", "ls lost", "ls torn", "cat lost/z"} {
		expect(t, "cd mnt/latest; ! "+script+" >/dev/null", "Input/output error")
	}
	v.Put([]byte("gone"))
	expect(t, "cat mnt/latest/f", "agoneend")
}

func TestOtherUsers(t *testing.T) {
	if _, err := exec.LookPath("setpriv"); err != nil || os.Getuid() != 0 {
		t.Skip("needs root and setpriv")
	}
	for allow, want := range map[bool]string{false: "Permission denied", true: "for all"} {
		t.Run(fmt.Sprint(allow), func(t *testing.T) {
			var v treetest.Vault
			public := v.File("public", "for all")
			public.Mode = 0o644
			private, dump := v.File("private", "secret"), v.File("dump", "secret")
			public.CTime, private.CTime, dump.Mode = public.MTime, private.MTime, 0o644
			dumps := v.Dir("dumps", dump)
			dumps.Mode = 0o755
			linked := v.Add(public)
			linked.Info.Private = true
			behindLink := "../" + linked.ID() + "/public"
			v.Add(public, private, dump, dumps)
			mounted(t, v.Serve(t), Options{AllowOther: allow})
			const cat = "setpriv --reuid 65534 --regid 65534 --clear-groups cat mnt/latest/"
			expect(t, cat+"public; true", want)
			expect(t, cat+behindLink+"; true", "Permission denied")
			expect(t, "cat mnt/latest/"+behindLink, "for all")
			for _, name := range []string{"private", "dump", "dumps/dump"} {
				expect(t, cat+name+"; true", "Permission denied")
				expect(t, "cat mnt/latest/"+name, "secret")
			}
		})
	}
}

func TestEndsWhileInUse(t *testing.T) {
	var v treetest.Vault
	v.Add()
	stop, wait := mounted(t, v.Serve(t), Options{})
	fd, err := unix.Open("mnt/ids", unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	stop()
	if err := errors.Join(wait(), CheckFolder("mnt")); err != nil {
		t.Error(err)
	}
}

func TestEndsOnUmount(t *testing.T) {
	var v treetest.Vault
	v.Add()
	_, wait := mounted(t, v.Serve(t), Options{})
	if err := CheckFolder("mnt"); !errors.Is(err, ErrFolder) {
		t.Errorf("a second mount: %v", err)
	}
	sh(t, "umount mnt || fusermount3 -u mnt")
	if err := wait(); err != nil {
		t.Error(err)
	}
}
