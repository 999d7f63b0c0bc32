package backupflags

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/workdir"
	"holdfast/vault/jobs"
)

// OfJob returns the settings of a job's backup, and gives the app the job's limits for the line.
func OfJob(a *cli.App, j jobs.Job) (Settings, error) {
	f := Settings{Origin: Origin{Job: &j, Dir: workdir.Dir(j.Dir())}, Args: j.Values("paths")}
	if j.Value("command") != "" {
		f.Command = true
		f.Args, f.Env = j.Command()
	}
	if err := cli.ReadKeys(j, f.addKeyed); err != nil {
		return f, err
	}
	f.Tags, f.SmallChunks = append([]string{j.Tag()}, f.Tags...), f.smallChunks.choice()
	limits := map[string]*cli.LineRate{"limit-upload": &a.Up, "limit-download": &a.Down}
	for _, key := range j.InFileOrder("limit-upload", "limit-download") {
		if err := cli.ReadKey(j, key, limits[key].Set); err != nil {
			return f, err
		}
	}
	return f, nil
}
