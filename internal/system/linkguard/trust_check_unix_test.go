//go:build unix

package linkguard

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestSoleMember(t *testing.T) {
	const anna = "root:x:0:0::/root:/bin/sh\nanna:x:1000:1000::/home/anna:/bin/sh\n"
	for _, c := range []struct {
		users, groups string
		want          bool
	}{
		{anna, "root:x:0:\nanna:x:1000:\n", true},
		{anna, "anna:x:1000:anna", true},
		{anna, "anna:x:1000:www-data\n", false},
		{anna, "anna:x:1000:anna,ben\n", false},
		{anna, "staff:x:1000:\n", false},
		{anna, "shop:x:1000:ben\nanna:x:1000:\n", false},
		{anna, "", false},
		{anna + "ben:x:1001:1000::/home/ben:/bin/sh\n", "anna:x:1000:\n", false},
		{"", "anna:x:1000:\n", false},
	} {
		if got := soleMember(c.users, c.groups, "1000", "1000"); got != c.want {
			t.Errorf("%q, %q: %v", c.users, c.groups, got)
		}
	}
}

func TestFileThatItsGroupCanChange(t *testing.T) {
	file := filepath.Join(t.TempDir(), "holdfast.toml")
	must(t, errors.Join(os.WriteFile(file, nil, 0o600), os.Chmod(file, 0o664)))
	load := func(what string, want error) {
		t.Helper()
		if err := CheckTrusted(file); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}
	var st syscall.Stat_t
	must(t, syscall.Stat(file, &st))
	if !onlyOwnerWrites(file, &st) {
		load("a shared group", ErrWritable)
		return
	}
	load("a private group", nil)
	if os.Chown(file, -1, 54321) == nil {
		load("another group", ErrWritable)
		must(t, os.Chown(file, -1, int(st.Gid)))
	}
	// Linux's form of user::rw, user:54321:rw, group::r, mask::rw, other::r
	const acl = "\x02\x00\x00\x00" + "\x01\x00\x06\x00\xff\xff\xff\xff" + "\x02\x00\x06\x00\x31\xd4\x00\x00" +
		"\x04\x00\x04\x00\xff\xff\xff\xff" + "\x10\x00\x06\x00\xff\xff\xff\xff" + "\x20\x00\x04\x00\xff\xff\xff\xff"
	if unix.Setxattr(file, "system.posix_acl_access", []byte(acl), 0) == nil {
		load("an access list", ErrWritable)
	}
}
