package remote

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
)

// friendKeyName begins the file that has the key for a friend.
const friendKeyName = "HOLDFAST_FRIEND_KEY="

// errNoFriendKey is ErrNoCredentials, in words that fit a friend.
var errNoFriendKey = reworded("the key for the friend's machine is missing or damaged", ErrNoCredentials)

// FriendCredentials returns the credentials with which a key reaches a friend, such as the owner key of a kit.
func FriendCredentials(key ident.PrivateKey) Credentials {
	seed := key.Seed()
	return Credentials{friend: string(seed[:])}
}

func (c Credentials) friendKey() (ident.PrivateKey, error) {
	if len(c.friend) != ident.SeedSize {
		return ident.PrivateKey{}, errNoFriendKey
	}
	return ident.NewPrivateKey([ident.SeedSize]byte([]byte(c.friend))), nil
}

func parseFriendKey(digits string) (Credentials, error) {
	seed, err := hex.DecodeString(strings.TrimSpace(digits))
	if err != nil || len(seed) != ident.SeedSize {
		return Credentials{}, errNoFriendKey
	}
	return Credentials{friend: string(seed)}, nil
}

// pendingKey returns the key in a file, after making it durably if there is none.
func pendingKey(path string) (Credentials, error) {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return ReadCredentials(path)
	}
	key, err := ident.GenerateKey(rand.Reader)
	if err == nil {
		err = atomicfile.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = atomicfile.WriteFile(path, FriendCredentials(key).Text(), 0o600)
	}
	if err != nil {
		return Credentials{}, fmt.Errorf("make a key for the friend's machine: %w", err)
	}
	return FriendCredentials(key), nil
}
