package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
)

// This file holds the access keys that the environment gives to serve s3.

// givenKeys is zero if the environment gives none.
type givenKeys struct {
	key  accesskeys.Key // from two variables
	file string         // a file of keys, which another program manages
}

func (k givenKeys) isSet() bool { return k.key.ID != "" || k.file != "" }

// readGivenKeys takes the secret out of the environment, so that no command for alarms finds it there.
func readGivenKeys() (k givenKeys, err error) {
	id, badID := takeVariable(gateways.EnvAccessKey, idNames)
	secret, badSecret := takeVariable(gateways.EnvSecretKey, secretNames)
	file := os.Getenv(gateways.EnvKeyFile)
	switch err := errors.Join(badID, badSecret); {
	case err != nil:
		return k, err
	case (id == "") != (secret == ""):
		return k, exit.Usagef("%s and %s are needed together", gateways.EnvAccessKey, gateways.EnvSecretKey)
	case id != "" && file != "":
		return k, exit.Usagef("%s and %s exclude each other; put that key into the file", gateways.EnvAccessKey, gateways.EnvKeyFile)
	case file != "":
		return givenKeys{file: cli.Absolute(file)}, checkKeyFile(file)
	case id == "":
		return k, nil
	}
	k.key = withAllRights(accesskeys.Key{Name: firstKey, ID: id, Secret: secret})
	if _, err := accesskeys.NewSet(k.key); err != nil {
		return k, exit.Usagef("%s and %s: %w", gateways.EnvAccessKey, gateways.EnvSecretKey, err)
	}
	return k, nil
}

// takeVariable returns a variable, or its value in the file that its twin names, where it may also have one of the
// usual names. The error never quotes either.
func takeVariable(name, usualNames string) (string, error) {
	twin := name + gateways.FileSuffix
	value, file := os.Getenv(name), os.Getenv(twin)
	if err := os.Unsetenv(name); err != nil || file == "" {
		return typed.Trim(value), err
	}
	if value != "" {
		return "", exit.Usagef("%s and %s exclude each other", name, twin)
	}
	data, err := typed.ReadFile(file, maxSecret)
	if err != nil {
		return "", exit.WithHint(fmt.Errorf("%s: %w", twin, err), exit.Usage, hintMountSecret())
	}
	value, err = typed.Secret(data, strings.Fields(name+" "+usualNames)...)
	if err != nil {
		return "", exit.Usagef("%s: %s: %w", twin, file, err)
	}
	if value == "" {
		return "", exit.Usagef("%s: %s is empty", twin, file)
	}
	return value, nil
}

func hintMountSecret() string {
	return fmt.Sprintf("mount the secret there, and let user %d read it", os.Getuid())
}

func checkKeyFile(file string) error {
	if _, err := os.Stat(file); err != nil {
		return exit.WithHint(fmt.Errorf("the access keys in %s cannot be read: %w", file, err), exit.Usage, hintMountSecret())
	}
	_, err := accesskeys.Load(file)
	if errors.Is(err, fs.ErrPermission) {
		return exit.WithHint(err, exit.Usage, hintMountSecret())
	}
	return explainKeys(err)
}

// apply brings the profile's file of keys up to date.
func (k givenKeys) apply(ctx context.Context, a *cli.App, c gateway.Config) error {
	own := c.Home.AccessKeyFile(c.Name)
	if k.file != "" {
		return linkKeys(k.file, own)
	}
	if k.key.ID == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, keyLockTime)
	defer cancel()
	replaced, err := accesskeys.Put(ctx, own, k.key)
	if replaced {
		a.Say("the given access key has replaced the earlier key %s, which no longer works", k.key.Name)
	}
	if err == nil {
		warnOfKeptKey(a, own, k.key)
	}
	return explainKeys(err)
}

// warnOfKeptKey is for a given key that the file has under another name, so that it has replaced nothing.
func warnOfKeptKey(a *cli.App, file string, given accesskeys.Key) {
	set, err := accesskeys.Load(file)
	if err != nil {
		return
	}
	if first, found := set.ByName(given.Name); found && first.ID != given.ID {
		a.Warn("the given access key exists under another name, so the key %s still works; to end that: %v",
			first.Name, remedy.Command{"s3", "key", "remove", first.Name})
	}
}

// linkKeys makes the profile's file a link. The home then holds no copy, and every command sees the gateway's keys.
func linkKeys(file, own string) error {
	switch target, err := os.Readlink(own); {
	case target == file:
		return nil
	case err == nil:
		if err := linkguard.Remove(own); err != nil {
			return err
		}
	case !errors.Is(err, fs.ErrNotExist):
		return exit.WithHint(fmt.Errorf("%s already has access keys", own), exit.Usage, "move those that you need into "+file+", and remove that file")
	}
	return linkguard.Symlink(file, own)
}
