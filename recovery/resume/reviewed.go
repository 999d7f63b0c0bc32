package resume

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

const reviewedLimit = 16 << 20

// Reviewed are settings that the owner has accepted. Keys that were not filled in are still Withheld.
type Reviewed struct {
	settings.Settings
	KeyFiles map[string]string // by the address of a copy
}

// reviewedFile is the layout of Text. The keys of jobs and routes are those of holdfast.toml, which checks them.
type reviewedFile struct {
	Jobs   map[string]map[string]any `toml:"jobs"`
	Notify map[string]any            `toml:"notify"`
	Copies []struct {
		Address      string `toml:"address"`
		Name         string `toml:"name"`
		Locked       bool   `toml:"locked"`
		KeyFile      string `toml:"key-file"`
		Upload       int64  `toml:"upload-bytes-per-second"`
		OverdueAfter int64  `toml:"overdue-after-seconds"`
	} `toml:"copies"`
	AccessKeys []struct {
		Name           string   `toml:"name"`
		Rights         []string `toml:"rights"`
		CreateBuckets  bool     `toml:"create-buckets"`
		NoDerivedLocks bool     `toml:"no-derived-locks"`
	} `toml:"access-keys"`
}

// ReadReviewed reads a file that Text has begun. It refuses one that another user could have changed.
func ReadReviewed(file string) (r Reviewed, err error) {
	data, err := typed.ReadFile(file, reviewedLimit)
	if err != nil {
		return r, err
	}
	if err := linkguard.CheckTrusted(file); err != nil {
		return r, fmt.Errorf("%s is refused: %w", file, err)
	}
	if r, err = ParseReviewed(typed.Text(data)); err != nil {
		return r, fmt.Errorf("%s: %s", file, jobs.Redact(err.Error()))
	}
	return r, nil
}

// ParseReviewed reads what Text returns, and what an owner makes of that.
func ParseReviewed(text string) (r Reviewed, err error) {
	var f reviewedFile
	meta, err := tomlfile.Decode(text, &f)
	if err != nil {
		return r, err
	}
	for _, k := range meta.Undecoded() {
		if k[0] != "jobs" && k[0] != "notify" {
			return r, fmt.Errorf("unknown key %s", k)
		}
	}
	for _, path := range meta.Keys() { // in the file's order
		if err := r.addKey(f, path); err != nil {
			return r, fmt.Errorf("%s: %w", path, err)
		}
	}
	r.KeyFiles = map[string]string{}
	for _, c := range f.Copies {
		r.Copies = append(r.Copies, settings.Copy{Address: c.Address, Name: c.Name, Locked: c.Locked, Upload: c.Upload, OverdueAfter: c.OverdueAfter})
		r.KeyFiles[c.Address] = c.KeyFile
	}
	for _, k := range f.AccessKeys {
		r.AccessKeys = append(r.AccessKeys, settings.AccessKey(k))
	}
	return r, r.Check()
}

func (r *Reviewed) addKey(f reviewedFile, path []string) error {
	switch {
	case path[0] == "notify" && len(path) > 1:
		return addValue(&r.Notify, strings.Join(path, "."), valueAt(f.Notify, path[1:]))
	case path[0] != "jobs" || len(path) < 3:
		return nil
	}
	i := slices.IndexFunc(r.Jobs, func(j settings.Job) bool { return j.Name == path[1] })
	if i < 0 {
		i, r.Jobs = len(r.Jobs), append(r.Jobs, settings.Job{Name: path[1]})
	}
	return addValue(&r.Jobs[i].Keys, strings.Join(path[2:], "."), valueAt(f.Jobs[path[1]], path[2:]))
}

func valueAt(table map[string]any, path []string) any {
	for _, name := range path[:len(path)-1] {
		table, _ = table[name].(map[string]any)
	}
	return table[path[len(path)-1]]
}

func addValue(to *settings.Keys, name string, value any) error {
	if _, isTable := value.(map[string]any); isTable {
		return nil // its keys follow
	}
	items, many := value.([]any)
	if !many {
		items = []any{value}
	}
	k := settings.Key{Name: strings.ReplaceAll(name, "_", "-")}
	for _, item := range items {
		switch item.(type) {
		case string, int64, bool:
			k.Values = append(k.Values, fmt.Sprint(item))
		default:
			return errors.New("write a text in quotes, a whole number, true or false")
		}
	}
	if reminder, open := strings.CutPrefix(cmp.Or(k.Values...), fillIn); open {
		k.Withheld, k.Values = true, strings.Fields(strings.TrimPrefix(reminder, ":"))
	}
	*to = append(*to, k)
	return nil
}
