package recovercmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/store/seats"
)

// This file asks where the data is, if the owner has only the 24 words. Each answer stands for a flag.

func errNoPlace() error {
	unplaced := exit.AboutInput(errors.New("the words alone do not say where the data is"), "store", "offsite", "bootstrap")
	return exit.WithHint(unplaced, exit.Usage,
		"add --store DIR for a disk of your own store; --offsite ADDRESS for an off-site copy at a friend, in a bucket or on a disk; "+
			"or --bootstrap ADDRESS for a node of your network")
}

// kitOrShares reads --phrase-file or --share only once, since they may be typed or come from a pipe.
func (f *recoverFlags) kitOrShares(ctx context.Context, a *cli.App) (access.Secrets, error) {
	if f.early != nil {
		return *f.early, nil
	}
	return access.ReadSecrets(ctx, a, f.phrase, f.shares)
}

// askForPlace does nothing without a terminal, or if a flag or the kit says where to look.
func (f *offlineFlags) askForPlace(ctx context.Context, a *cli.App) error {
	hasPlace := len(f.store)+len(f.bootstrap)+len(f.guardians)+len(f.shares) > 0 || f.pointer != ""
	if hasPlace || !a.IsInteractive() {
		return nil
	}
	if err := f.read(); err != nil {
		return err
	}
	s, err := f.kitOrShares(ctx, a)
	f.early = &s
	if err != nil || len(s.Shares)+s.Addresses() > 0 || s.Kit.Pointer != "" {
		return err
	}
	q := placeQuestions{a, f}
	ask, err := q.choose(ctx)
	if err != nil {
		return err
	}
	if err := ask(ctx); err != nil {
		return err
	}
	if f.offsite.Address != "" {
		return q.completeForCopy(ctx)
	}
	return nil
}

type placeQuestions struct {
	*cli.App
	flags *offlineFlags
}

// choose returns the next question.
func (q placeQuestions) choose(ctx context.Context) (next func(context.Context) error, err error) {
	places := []struct {
		word, text string
		ask        func(context.Context) error
	}{
		{"disk", "on a disk: one of your own store, or an off-site copy", q.disk},
		{"friend", "at a friend, who keeps a copy", q.friend},
		{"bucket", "in a bucket that you rent", q.bucket},
		{"network", "in a network of several machines", q.network},
	}
	q.Tell("Where is your data?")
	for i, p := range places {
		cli.Writef(q.Err, "  %d  %s\n", i+1, p.text)
	}
	err = q.until(ctx, "Type a number from 1 to 4:", func(answer string) error {
		for i, p := range places {
			if answer == strconv.Itoa(i+1) || strings.EqualFold(answer, p.word) {
				next = p.ask
				return nil
			}
		}
		return errors.New("that is none of the numbers")
	})
	return next, err
}

// until asks again and again, so that a slip does not cost the typed words. An empty line gives up.
func (q placeQuestions) until(ctx context.Context, prompt string, take func(answer string) error) error {
	for {
		answer, err := q.AskLine(ctx, prompt)
		if err != nil {
			return err
		}
		if answer == "" {
			return errNoPlace()
		}
		refused := take(answer)
		if refused == nil {
			return nil
		}
		q.Tell(refused.Error() + "; try again, or press Enter to give up")
	}
}

// folderIn reads a folder that is typed, or dragged into the terminal.
func folderIn(answer string) string { return cli.Absolute(typed.WithHome(strings.Trim(answer, `"'`))) }

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

func isStore(dir string) bool {
	return exists(dir, seats.Subfolder) || filepath.Base(dir) == seats.Subfolder
}

func (q placeQuestions) disk(ctx context.Context) error {
	q.Tell("Plug the disk in, and name the folder that holds the backups, such as /mnt/a.")
	err := q.until(ctx, "Folder:", func(answer string) error {
		dir := folderIn(answer)
		switch _, err := os.ReadDir(dir); {
		case err != nil:
			return err
		case isStore(dir):
			q.addStore(dir)
		case exists(dir, layout.Ledgers) || exists(dir, layout.SpareLedgers) || len(remote.KeptIn(dir)) > 0:
			q.setCopy(dir)
		default:
			return errors.New("that folder has neither " + seats.Subfolder + " in it, nor the folder ledger of a copy")
		}
		return nil
	})
	if err != nil || len(q.flags.store) == 0 {
		return err
	}
	return q.moreDisks(ctx)
}

func (q placeQuestions) moreDisks(ctx context.Context) error {
	for {
		answer, err := q.AskLine(ctx, "Folder on another disk of that store, or Enter if there is none:")
		switch dir := folderIn(answer); {
		case err != nil || answer == "":
			return err
		case !isStore(dir):
			q.Tell("that folder has no " + seats.Subfolder + " in it")
		case !slices.Contains(q.flags.store, dir):
			q.addStore(dir)
		}
	}
}

func (q placeQuestions) friend(ctx context.Context) error {
	q.Tell("Ask your friend to run this command, and to send you the line that it prints:")
	cli.Writef(q.Err, "  %v\n", remedy.Command{"offsite", "keep", "--address-line"})
	return q.until(ctx, "That line, or the address that begins with friend:", func(answer string) error {
		if at, _, err := fromcopy.ReadAddress(answer, strings.NewReader("")); err != nil || !at.IsFriend() {
			return errors.New("that is no whole line or address of a friend")
		}
		q.setCopy(answer)
		return nil
	})
}

func (q placeQuestions) bucket(ctx context.Context) error {
	q.Tell("The bucket's address has the form s3:https://HOST/BUCKET. Your login at the provider shows the host and the bucket's name.")
	return q.until(ctx, "Address:", func(answer string) error {
		if strings.HasPrefix(answer, "http") {
			answer = "s3:" + answer
		}
		if at, err := remote.ParseAddress(answer); err != nil || !at.IsBucket() {
			return errors.New("that does not have the form s3:https://HOST/BUCKET")
		}
		q.setCopy(answer)
		return nil
	})
}

// network leaves the question to waysIn, which guardians are asked too.
func (q placeQuestions) network(context.Context) error {
	q.Tell(q.Sprintf("Ask any operator of the network for the output of: %v", remedy.Command{"node", "address"}))
	q.flags.inNetwork = true
	return nil
}

// completeForCopy asks for the target, since a copy gives this machine no lasting access.
func (q placeQuestions) completeForCopy(ctx context.Context) error {
	f := q.flags
	if f.name != "" {
		q.WarnNoEffect("name", "a recovery from a copy only restores files")
		f.name = ""
	}
	if f.restore.Options.Target != "" {
		return nil
	}
	err := q.until(ctx, "Folder to restore your files into:", func(answer string) error {
		f.restore.Options.Target = folderIn(answer)
		return f.restore.CheckTarget(q.App, false)
	})
	q.note("--target", f.restore.Options.Target)
	return err
}

func (q placeQuestions) addStore(dir string) {
	q.flags.store = append(q.flags.store, dir)
	q.note("--store", dir)
}

func (q placeQuestions) setCopy(address string) {
	q.flags.offsite.Address = address
	q.note("--offsite", address)
}

// note adds an answer to the command line, which hints repeat.
func (q placeQuestions) note(flag, value string) { q.Args = append(slices.Clip(q.Args), flag, value) }
