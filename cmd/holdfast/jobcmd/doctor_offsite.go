package jobcmd

import (
	"runtime"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/doctor"
	"holdfast/internal/remedy"
	"holdfast/internal/system/keyfile"
	"holdfast/node"
	"holdfast/offsite/destination"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// offsiteKeys returns the files with the keys of a vault's off-site copies.
func offsiteKeys(h local.Home, name string) (files []string) {
	p, err := h.Load(name)
	if err != nil {
		return nil // the check of the vault reports it
	}
	book := destination.Open(h, p)
	records, _ := book.List() // one that cannot be read is an alarm
	for _, r := range records {
		if !r.Address.IsFolder() {
			files = append(files, book.KeyFile(r.ID))
		}
	}
	return files
}

// exposed returns the files that other users can read. It finds none on Windows.
func exposed(files []string) (found []doctor.Exposure) {
	for _, path := range files {
		if guard, mode, err := keyfile.Of(path); err == nil && guard == keyfile.Exposed && runtime.GOOS != "windows" {
			found = append(found, doctor.Exposure{Path: path, Mode: mode})
		}
	}
	return found
}

// backedUpKeys names the jobs that would store the key of an off-site copy, of any vault.
func (e *examination) backedUpKeys(all []jobs.Job) {
	var files []string
	names, _ := e.home.Names() // the check of the vaults reports it
	for _, name := range names {
		files = append(files, offsiteKeys(e.home, name)...)
	}
	for _, j := range all {
		if slices.ContainsFunc(files, func(file string) bool { return setup.SourcesOfJob(j).CheckKit(file) != nil }) {
			e.note(node.Dubious, "keys", remedy.Command{"config", "change", j.Name, "--add-exclude", cli.Absolute(destination.Dir(e.home))}.Step(),
				"job %s would back up the key of an off-site copy", j.Name)
		}
	}
}
