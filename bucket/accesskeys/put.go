package accesskeys

import (
	"context"
	"maps"
	"slices"
	"time"
)

// Put gives the key of k's name the ID and the secret of k, and reports whether it has replaced other ones.
// That key keeps its rights and its revocations. If the file has no such key, Put adds k. A file that is
// right already is not written. It lifts no removal, and refuses as Add does.
func Put(ctx context.Context, path string, k Key) (replaced bool, err error) {
	named := func(other Key) bool { return other.Name == k.Name }
	if s, err := Load(path); err != nil || slices.ContainsFunc(s.All(), k.isSame) {
		return false, err
	}
	err = update(ctx, path, time.Now(), func(s *Set) ([]Key, error) {
		all := s.All()
		i := slices.IndexFunc(all, named)
		if replaced = i >= 0; !replaced {
			return append(all, k), nil
		}
		if all[i].ID != k.ID { // the file cannot have the IDs that were derived from another key
			maps.DeleteFunc(all[i].revoked, func(target string, _ time.Time) bool { return !isPrefix(target) })
		}
		all[i].ID, all[i].Secret = k.ID, k.Secret
		return all, nil
	})
	return replaced && err == nil, err
}
