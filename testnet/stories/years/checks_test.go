//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/node/nodeconfig"
)

// The checks, as a failure names them.
const (
	exact   = "data comes back exact"
	told    = "harm is told in time"
	quiet   = "quiet days send nothing"
	advice  = "advice ends the concern"
	bounded = "space and traffic are bounded"
	harness = "the story can go on"
)

// ways are the ways to get data back.
func ways() []func(*world) {
	return []func(*world){(*world).readOnMachine, (*world).readWithKit, (*world).readWithGuardians, (*world).readFromDisks}
}

func (w *world) readOnMachine() {
	w.readOn(w.shop, "on the machine")
	w.readAtGateway(live)
}

// readAtGateway reads each object that the model has or the gateway lists.
func (w *world) readAtGateway(bucket string) {
	all := maps.Clone(w.buckets[bucket])
	list, _ := w.s3(http.MethodGet, bucket+"?list-type=2", "")
	for _, m := range regexp.MustCompile(`<Key>(.*?)</Key>`).FindAllStringSubmatch(list, -1) {
		all[m[1]] = w.buckets[bucket][m[1]]
	}
	for key, content := range all {
		if got, _ := w.s3(http.MethodGet, bucket+"/"+key, ""); got != content && !w.unsure[bucket+"/"+key] {
			w.fail(exact, "the gateway returns %d bytes of %s/%s that are not the %d acknowledged ones", len(got), bucket, key, len(content))
		}
	}
}

func (w *world) bucketNames() []string {
	names := []string{live, archive, tax}
	for _, name := range []string{shops, market} {
		if len(w.buckets[name]) > 0 {
			names = append(names, name)
		}
	}
	return names
}

func (w *world) readWithKit() {
	machine := w.fresh("spare")
	w.do(machine, "recover", "--phrase-file", w.kit)
	w.readOn(machine, "from the kit")
}

func (w *world) readWithGuardians() {
	if len(w.guardians) > 0 {
		machine := w.fresh("spare")
		w.do(machine, append([]string{"recover"}, w.shares()...)...)
		w.readOn(machine, "through guardians")
	}
}

// shares returns the flags that name two guardians' keys, and the vault's ID from their cards.
func (w *world) shares() (flags []string) {
	for _, name := range w.keyHolders()[:2] {
		flags = append(flags, "--share", w.guardians[name])
	}
	return append(flags, w.vault)
}

func (w *world) readOn(machine, way string) {
	w.compareBackups(way, w.do(machine, "snapshots", "--json").out, func(id string) contents { return w.restored(machine, "restore", id) })
	for _, bucket := range w.bucketNames() {
		w.compareBucket(way, bucket, w.restored(machine, "restore", "--bucket", bucket, "--versions", "locked"))
	}
	for _, some := range []contents{w.objects, w.buckets[pins]} {
		for _, cid := range w.sample(slices.Sorted(maps.Keys(some))) {
			if r := w.run(machine, "get", cid); r.out != some[cid] {
				w.fail(exact, "%s, get does not return %s: %.300s", way, cid, r.said)
			}
		}
	}
}

// offlineCommand leaves out as many disks as the vault promises to survive, unless a node is in trouble.
func (w *world) offlineCommand() []string {
	names := w.running()
	w.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	if w.isCalm() {
		names = names[2:]
	}
	args := []string{"recover", "--offline", "--phrase-file", w.kit}
	for _, name := range names {
		args = append(args, "--from", w.nodes.NodeDir(name))
		for _, added := range must(nodeconfig.ReadConfig(w.nodes.NodeDir(name))).AllVolumes()[1:] {
			args = append(args, "--from", added.Path)
		}
	}
	return slices.Clip(args)
}

func (w *world) readFromDisks() {
	const way = "from disks"
	args, machine := w.offlineCommand(), w.fresh("spare")
	restored := func(more ...string) contents { return w.restored(machine, slices.Concat(args, more)...) }
	list := w.do(machine, append(args, "--list", "--json")...).out
	w.compareBackups(way, list, func(id string) contents { return restored("--snapshot", id) })
	for _, bucket := range w.bucketNames() {
		w.compareBucket(way, bucket, restored("--bucket", bucket))
	}
	if len(w.objects) > 0 {
		w.wantAmong(way, "an object", restored("--objects"), slices.Collect(maps.Values(w.objects)))
	}
	if len(w.buckets[pins]) > 0 {
		w.wantAmong(way, "a pin", restored("--bucket", pins), slices.Collect(maps.Values(w.buckets[pins])))
	}
}

// sample returns two of the items, and all of them on the last day.
func (w *world) sample(all []string) []string {
	if len(all) <= 2 || w.day >= w.days {
		return all
	}
	return []string{all[0], pick(w.random, all[1:])}
}

// restored runs a command with an empty target, and returns the files by their names.
// Of the folders of several devices, it takes the newest files.
func (w *world) restored(machine string, args ...string) contents {
	target, files, times := w.fresh("target"), contents{}, map[string]time.Time{}
	r := w.run(machine, append(args, "--target", target)...)
	if _, choice, asks := strings.Cut(r.said, "If the loss was intended"); asks { // the stories compare with the last backup
		named := regexp.MustCompile(`--use-snapshot \w+`).FindAllString(choice, -1)
		r = w.run(machine, slices.Concat(args, []string{"--target", target}, strings.Fields(strings.Join(named, " ")))...)
	}
	if r.code != 0 {
		w.fail(exact, "holdfast %s: %s", strings.Join(args, " "), r)
	}
	_ = filepath.WalkDir(target, func(path string, e fs.DirEntry, err error) error { // the comparison names what is missing
		if err == nil && e.Type().IsRegular() && !strings.HasPrefix(e.Name(), ".holdfast") {
			name := e.Name()
			if _, version, old := strings.Cut(path, "%versions"); old {
				name = "%" + version
			}
			if written := must(e.Info()).ModTime(); !written.Before(times[name]) {
				files[name], times[name] = string(must(os.ReadFile(path))), written
			}
		}
		return nil
	})
	check(os.RemoveAll(target))
	return files
}

// compareBackups looks in a list for each backup that the keep rules keep, and restores some.
func (w *world) compareBackups(way, list string, restore func(id string) contents) {
	want := map[string]backup{}
	var ids []string
	for _, b := range kept(w.backups, w.day) {
		if id := snapshotAt(list, b.time); id == "" {
			w.fail(exact, "%s, the backup of %s is gone", way, b.time.Format(time.DateOnly))
		} else {
			want[id], ids = b, append(ids, id)
		}
	}
	for _, id := range w.sample(ids) {
		if got := restore(id); !maps.Equal(got, want[id].files) {
			w.fail(exact, "%s, the backup of %s has other files", way, want[id].time.Format(time.DateOnly))
		}
	}
}

// snapshotAt returns the ID of the last snapshot of the hour before a time.
func snapshotAt(list string, end time.Time) (id string) {
	var newest time.Time
	for line := range strings.Lines(list) {
		var s struct {
			Type       string `json:"message_type"`
			ID, Object string
			Time       time.Time
		}
		_ = json.Unmarshal([]byte(line), &s) // other messages need not fit
		isBackup := s.Type == "snapshot" && s.Object == ""
		inThatHour := !s.Time.After(end) && end.Sub(s.Time) < time.Hour
		if isBackup && inThatHour && s.Time.After(newest) {
			id, newest = s.ID, s.Time
		}
	}
	return id
}

func (w *world) compareBucket(way, bucket string, got contents) {
	if bucket == tax {
		var locked []string
		for _, l := range w.locks {
			if w.day <= l.until {
				locked = append(locked, l.content)
			}
		}
		w.wantAmong(way, "a locked version", got, locked)
	}
	w.compareObjects(way, bucket, got, w.buckets[bucket])
}

func (w *world) compareObjects(way, bucket string, got, objects contents) {
	want, unsure := contents{}, map[string]bool{} // by the files' names, as got is
	for key, content := range objects {
		want[filepath.Base(key)] = content
	}
	for path, is := range w.unsure {
		if is && strings.HasPrefix(path, bucket+"/") {
			unsure[filepath.Base(path)] = true
		}
	}
	for _, key := range slices.Concat(slices.Collect(maps.Keys(got)), slices.Collect(maps.Keys(want))) {
		if got[key] != want[key] && !unsure[key] && key[0] != '%' {
			w.fail(exact, "%s, %s/%s has %d bytes that are not the %d acknowledged ones", way, bucket, key, len(got[key]), len(want[key]))
			return
		}
	}
}

// wantAmong expects for each content a file that ends in it, as a CAR file does too.
func (w *world) wantAmong(way, what string, files contents, all []string) {
	for _, content := range all {
		if !slices.ContainsFunc(slices.Collect(maps.Values(files)), func(file string) bool { return strings.HasSuffix(file, content) }) {
			w.fail(exact, "%s, %s is missing", way, what)
			return
		}
	}
}

// concerns returns what status says needs a person.
func (w *world) concerns() (all []string) {
	r := w.run(w.shop, "status", "--json")
	var s struct {
		Concerns []struct{ Kind, Severity, Subject, Next string }
		Verdict  string
	}
	for line := range strings.Lines(r.out) {
		_ = json.Unmarshal([]byte(line), &s) // only one message has concerns
	}
	ignored := false
	for _, c := range s.Concerns {
		if w.ignores(c.Kind) {
			ignored = true
		} else if c.Severity != "note" {
			all = append(all, fmt.Sprintf("%s: %s; next: %s", c.Kind, c.Subject, c.Next))
		}
	}
	fails := r.code != 0 && !ignored
	if (fails || s.Verdict == "reduced") && len(all) == 0 { // the latter needs no person, but repair has to end it
		return []string{r.String()}
	}
	return all
}

// checkSpace counts the shards and logs of the present vault, those in the trash too.
func (w *world) checkSpace() {
	used := 0
	for _, name := range w.running() {
		var s struct {
			Vaults []struct {
				Vault string
				Bytes int
			}
		}
		check(json.Unmarshal([]byte(w.do(w.path("operator"), "node", "status", "--json", "--dir", w.nodes.NodeDir(name)).out), &s))
		for _, v := range s.Vaults {
			if v.Vault == w.vault {
				used += v.Bytes
			}
		}
	}
	w.trace("space: %d of at most %d bytes", used, w.mostSpace())
	if used == 0 || used > w.mostSpace() {
		w.fail(bounded, "the nodes keep %d bytes, and the model allows %d", used, w.mostSpace())
	}
}
