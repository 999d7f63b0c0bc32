package settings

import (
	"cmp"
	"errors"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/lazy"
	"holdfast/internal/notify"
	"holdfast/offsite/destination"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// OptIn is the key by which an owner lets handwritten commands travel.
const OptIn = "commands-in-vault"

// Collect returns what this machine does for the vault of a name, without secrets. It reads the usual holdfast.toml,
// those of the jobs that have run, and further files. With an error, it returns the parts that could be read.
//
// SPEC: A writer MUST NOT store a key's secret, a URL beyond its host, or a handwritten command unless the owner has asked for that.
func Collect(h local.Home, vault string, files ...string) (s Settings, err error) {
	ran := jobs.OpenBook(h.Dir).Look(time.Time{})
	usual, _ := filepath.Abs(filepath.Join(h.Dir, jobs.FileName)) // without a working folder, the file is not found
	files = append([]string{usual}, files...)
	for _, job := range ran {
		files = append(files, job.File)
	}
	for i, file := range files {
		if file == "" || slices.Index(files, file) < i {
			continue
		}
		d, unread := jobs.OpenDraft(file)
		err = errors.Join(err, unread)
		s.addFile(h, d, func(j jobs.Job) bool { return vaultOf(h, j, ran) == vault })
	}
	return s, errors.Join(err, s.addCopies(h, vault), s.addAccessKeys(h, vault))
}

// vaultOf goes by a job's last run if its file leaves the vault open.
func vaultOf(h local.Home, j jobs.Job, ran []jobs.State) string {
	name, err := h.Find(j.Value("vault"))
	i := slices.IndexFunc(ran, func(s jobs.State) bool { return s.Name == j.Name && s.Vault != "" })
	if err != nil && j.Value("vault") == "" && i >= 0 {
		name, _ = h.Find(ran[i].Vault)
	}
	return name
}

// addFile takes the routes of the first file that has any. The jobs of later files keep theirs as keys of their own.
func (s *Settings) addFile(h local.Home, d jobs.Draft, belongs func(jobs.Job) bool) {
	givesRoutes := len(s.Notify) == 0 && d.Notify.Config().HasRoute()
	if givesRoutes {
		s.Notify = RoutesOf(d.Notify.Config())
		optsIn := slices.ContainsFunc(d.Jobs, optsInForAll)
		for i, k := range s.Notify {
			s.Notify[i] = k.guarded(k.Name == "notify.webhook", k.Name == "notify.exec" && !optsIn)
		}
	}
	for _, j := range d.Jobs {
		if belongs(j) && !slices.ContainsFunc(s.Jobs, func(known Job) bool { return known.Name == j.Name }) {
			s.Jobs = append(s.Jobs, jobOf(h, j, givesRoutes))
		}
	}
}

func optsInForAll(j jobs.Job) bool {
	return j.Value(OptIn) == "true" && slices.ContainsFunc(j.Settings(), func(s jobs.Setting) bool { return s.Key() == OptIn && !s.IsOwn() })
}

// RoutesOf returns the keys of a [notify] table, with their secrets.
func RoutesOf(c notify.Config) (all Keys) {
	for _, route := range []string{"mail", "webhook", "exec"} { // equal tables must give equal lists in every release
		for _, s := range c.Settings() {
			if values := c.Values(s); s.Route == route && !slices.Equal(values, []string{s.Default}) {
				all = all.With(RoutePrefix+s.Key, values...)
			}
		}
	}
	return all
}

func jobOf(h local.Home, j jobs.Job, sharesRoutes bool) Job {
	out := Job{Name: j.Name}
	for _, setting := range j.Settings() {
		k := Key{Name: setting.Key(), Values: j.Values(setting.Key())}
		if k.Name == "vault" || setting.IsDefault() || k.IsRoute() && sharesRoutes && !setting.IsOwn() {
			continue
		}
		if strings.HasPrefix(k.Name, jobs.LogPrefix) {
			out.Keys = append(out.Keys.Without(logKey), Key{Name: logKey, Withheld: true})
			continue
		}
		for i, v := range k.Values {
			if setting.NamesFiles() && v != "" {
				k.Values[i] = absolute(j.Dir(), v)
			}
		}
		if k.Name == "exclude" { // the next machine leaves out its own folders
			k.Values = slices.DeleteFunc(k.Values, func(v string) bool { return isWithin(h.Dir, v) || isWithin(h.Cache, v) })
		}
		_, generated := DumpOf(k.Values)
		mayTravel := j.Value(OptIn) == "true" || generated && k.Name == "command"
		if len(k.Values) > 0 {
			out.Keys = append(out.Keys, k.guarded(setting.IsURL(), setting.IsCommand() && !mayTravel))
		}
	}
	return out.joined() // in the order in which they are decoded
}

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

func isWithin(dir, path string) bool {
	return dir != "" && strings.HasPrefix(path+string(filepath.Separator), dir+string(filepath.Separator))
}

// guarded returns the key as it travels. An empty value turns a route off, and has no secret.
func (k Key) guarded(isURL, isCommand bool) Key {
	text := strings.Join(k.Values, " ")
	var reminder string
	switch {
	case strings.TrimSpace(text) == "":
		return k
	case isURL:
		reminder = hostOf(text)
	case isCommand:
		reminder = programOf(text)
	case k.Name != "notify.smtp" || !strings.Contains(text, "@"): // a login may have been written into the address
		return k
	}
	if k = (Key{Name: k.Name, Withheld: true}); reminder != "" {
		k.Values = []string{reminder}
	}
	return k
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") { // the host may be half of a login
		return ""
	}
	return u.Scheme + "://" + u.Host + "/..."
}

var programName = lazy.Regexp(`^[\w./~+-]+$`)

// programOf returns nothing unless the first word is a plain name: it may set a variable to a password.
func programOf(line string) string {
	if first := strings.Fields(line)[0]; programName().MatchString(first) {
		return first
	}
	return ""
}

func (s *Settings) addCopies(h local.Home, vault string) error {
	all, err := destination.Open(h, local.Profile{Name: vault}).List()
	for _, r := range all {
		s.Copies = append(s.Copies, Copy{
			ID: r.ID, Address: r.Address.String(), Locked: r.Locked, Upload: r.Upload, OverdueAfter: int64(r.OverdueAfter / time.Second),
			Name: r.Name,
		})
	}
	return err
}

func (s *Settings) addAccessKeys(h local.Home, vault string) error {
	set, err := accesskeys.Load(h.AccessKeyFile(vault))
	if err != nil {
		return err
	}
	for _, k := range set.All() {
		key := AccessKey{Name: k.Name, CreateBuckets: k.CreateBuckets, NoDerivedLocks: k.NoDerivedLocks}
		for _, r := range k.Rights {
			key.Rights = append(key.Rights, r.String())
		}
		s.AccessKeys = append(s.AccessKeys, key)
	}
	slices.SortFunc(s.AccessKeys, func(a, b AccessKey) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}
