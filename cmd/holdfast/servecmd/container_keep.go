package servecmd

import (
	"errors"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/offsite/friend"
	"holdfast/store/seats"
)

// envKeep is the size of the space that a container offers to a friend at its first start.
const envKeep = "HOLDFAST_KEEP"

// isKeeper reports whether the container keeps copies: it is asked to, or it has done so and has no other work.
func isKeeper(home, invitation string) bool {
	hasNode := invitation != "" || exists(filepath.Join(nodehost.DefaultDir(), nodeconfig.ConfigName))
	hasStore := hasGivenKey() || exists(seats.Folder{Path: filepath.Join(home, "store")}.Dir())
	hasOtherWork := hasNode || hasStore
	return os.Getenv(envKeep) != "" || friend.Home{Dir: home}.IsUsed() && !hasOtherWork
}

// keepCommand offers a space only once, so that a restart undoes none of the friend's later commands.
func keepCommand(home string) []string {
	args := []string{"offsite", "keep", "--serve"}
	if s, err := (friend.Home{Dir: home}).Load(); err == nil && s.Offered == 0 {
		args = append(args, home, "--offer", os.Getenv(envKeep))
	}
	for flag, variable := range map[string]string{"--listen": envListen, "--announce": envAnnounce} {
		if value := os.Getenv(variable); value != "" {
			args = append(args, flag, value)
		}
	}
	return args
}

func checkKeeper(a *cli.App, home string) error {
	if r, _ := (friend.Home{Dir: home}).Service(); !r.Listens {
		return exit.WithHint(errors.New("the service for kept copies does not listen"), exit.Failed, "the container's log says why")
	}
	a.Printf("ready\n")
	return nil
}
