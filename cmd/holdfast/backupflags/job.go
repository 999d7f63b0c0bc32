package backupflags

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/workdir"
	"holdfast/vault/jobs"
)

// OfJob returns the settings of a job's backup, and gives the app the job's limits for the line.
func OfJob(a *cli.App, j jobs.Job) (Settings, error) {
	f := Settings{
		Origin: Origin{Job: &j, Dir: workdir.Dir(j.Dir())},

		Args:      j.Values("paths"),
		FilesFrom: j.Values("files-from"),
		ReadFrom:  j.Values("read-from"),
		StdinName: j.Value("stdin-name"),
		Host:      j.Value("host"),
		Tags:      []string{j.Tag()},

		Exclude:      j.Values("exclude"),
		ExcludeFiles: j.Values("exclude-file"),
		Iexclude:     j.Values("iexclude"),
		IfPresent:    j.Values("exclude-if-present"),
		IgnoreFile:   j.Value("ignore-file"),
		Caches:       j.IsOn("exclude-caches"),
		OneFS:        j.IsOn("one-file-system"),

		AllowEmpty:  j.IsOn("allow-empty"),
		SQLite:      j.IsOn("sqlite") || !j.Has("sqlite"),
		SmallChunks: smallChunksOf(j.Has("small-chunks"), j.IsOn("small-chunks")),
		WithoutDump: j.Values("without-dump"),
		Force:       j.IsOn("force"),
		Metrics:     j.Value("metrics-textfile"),
	}
	if j.Value("command") != "" {
		f.Command, f.Args = true, j.Values("command")
	}
	for _, key := range j.InFileOrder("exclude", "exclude-file", "iexclude") {
		for _, value := range j.Values(key) {
			f.Order.add(key, value)
		}
	}
	if err := cli.ReadKey(j, "tags", cli.AddTo(&f.Tags)); err != nil {
		return f, err
	}
	limits := map[string]*cli.LineRate{"limit-upload": &a.Up, "limit-download": &a.Down}
	for _, key := range j.InFileOrder("limit-upload", "limit-download") {
		if err := cli.ReadKey(j, key, limits[key].Set); err != nil {
			return f, err
		}
	}
	return f, nil
}
