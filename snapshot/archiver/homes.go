package archiver

import (
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file recognises the keys in a home of holdfast that the caller does not know, such as that of a gateway.

// Homes says what a home of holdfast looks like: it has the file vaults/NAME/profile. The zero value knows none.
type Homes struct {
	// KeyNames are the entries of a home that hold keys. No other name costs a call.
	KeyNames []string
	// IsProfile judges the content of that file.
	IsProfile func(content []byte) bool
}

const (
	vaultsInHome   = "vaults"
	profileInVault = "profile"
	largestProfile = 1 << 20
)

// holdsKeysOfHome reports whether an entry of a folder is one of Homes.KeyNames in a home.
//
// SPEC: The profile and its two folders must belong to the owner of what is left out, so that nobody can hide another user's files.
func (r *archiving) holdsKeysOfHome(home *filesys.Folder, name string, info fs.FileInfo) bool {
	if !slices.Contains(r.keys.Homes.KeyNames, name) {
		return false
	}
	user := userOf(info)
	vaults, ok := subOfUser(home, vaultsInHome, user)
	if !ok {
		return false
	}
	defer vaults.Release()
	names, _ := vaults.Names() // the walk reports a folder that cannot be listed
	return slices.ContainsFunc(names, func(vault string) bool { return r.hasProfile(vaults, vault, user) })
}

func (r *archiving) hasProfile(vaults *filesys.Folder, name string, user int64) bool {
	vault, ok := subOfUser(vaults, name, user)
	if !ok {
		return false
	}
	defer vault.Release()
	info, err := vault.Lstat(profileInVault)
	if err != nil || !info.Mode().IsRegular() || userOf(info) != user {
		return false
	}
	f, err := vault.OpenSource(profileInVault)
	if err != nil {
		return false
	}
	defer f.Close()
	content, err := io.ReadAll(io.NewSectionReader(f, 0, largestProfile))
	return err == nil && r.keys.Homes.IsProfile(content)
}

// keysOfHomeAbove returns the snapshot's path of a home's key folder that a listed name lies in, unless that was given too.
func (r *archiving) keysOfHomeAbove(v *visit) (at string, found bool) {
	dir := v.in.Path()
	for at = path.Dir(v.path()); at != path.Dir(at); at, dir = path.Dir(at), filepath.Dir(dir) {
		name := filepath.Base(dir)
		if !slices.Contains(r.keys.Homes.KeyNames, name) || r.isGiven(at) {
			continue
		}
		home := r.systems.Folder(filepath.Dir(dir))
		if info, err := home.Lstat(name); err == nil && r.holdsKeysOfHome(home, name, info) {
			return at, true
		}
	}
	return "", false
}

// subOfUser opens a folder that belongs to a user. It follows no link.
func subOfUser(f *filesys.Folder, name string, user int64) (_ *filesys.Folder, ok bool) {
	info, err := f.Lstat(name)
	if err != nil || !info.IsDir() || userOf(info) != user {
		return nil, false
	}
	sub, err := f.Sub(name, info)
	return sub, err == nil
}

// userOf is 0 on a system without owners.
func userOf(info fs.FileInfo) int64 {
	var n snapshot.Node
	filesys.FillSystem(&n, info)
	return n.UID
}
