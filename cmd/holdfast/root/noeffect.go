package root

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

// warnOfNoEffect gives a command, and those below it, their rules.
func warnOfNoEffect(a *cli.App, c *cobra.Command, rules map[string][]cli.NoEffect) {
	for _, sub := range c.Commands() {
		warnOfNoEffect(a, sub, rules)
	}
	if own := rules[cli.VerbPath(c)]; own != nil {
		a.WarnOfNoEffect(c, own)
	}
}

// exceptInUnits returns rules that spare installed timers and services, which are known by a flag that they pass.
// An old unit can have flags without effect, and each start would warn.
func exceptInUnits(rules []cli.NoEffect, unitFlag string) []cli.NoEffect {
	spared := slices.Clone(rules)
	for i := range spared {
		spared[i].Without += " " + unitFlag
	}
	return spared
}

// noEffectRules lists, by command, the flags that are accepted and do nothing. Three kinds are left out:
//   - what scripts pass to every command, such as --yes, --verbose and --retry-lock;
//   - what says where a vault or a node is, since hints add that;
//   - what asks for something that happens anyway, or only describes the run that a preview shows.
//
//nolint:funlen // it is one table
func noEffectRules() map[string][]cli.NoEffect {
	const restoring = "first exclude overwrite overwrite-in-use partial report use-snapshot verify"
	mailServer, robot := strings.Join(notify.DetailsOf("mail"), " "), strings.Join(notify.DetailsOf("webhook"), " ")
	listing := []cli.NoEffect{
		{Flags: "human-readable", With: "json", Why: "JSON has sizes in bytes"},
		{Flags: "human-readable", Without: "long", Why: "only --long shows sizes"},
	}
	routes := []cli.NoEffect{
		{Flags: mailServer, Without: "mail", Why: "it is only for --mail"},
		{Flags: robot, Without: "webhook", Why: "it is only for --webhook"},
	}
	output := []cli.NoEffect{{Flags: "overwrite", Without: "output", Why: "it is only for --output"}}
	watching := slices.Concat(routes, []cli.NoEffect{
		{Flags: "config", With: "mail webhook exec", Why: "the routes of the flags replace those of the file"},
	})
	s3Gateway := []cli.NoEffect{
		{Flags: "ipfs-max-blocks ipfs-max-depth ipfs-pin-timeout ipfs-stall-timeout", Without: "ipfs-listen", Why: "it is only for --ipfs-listen"},
	}
	return map[string][]cli.NoEffect{
		"backup": {
			{Flags: "metrics-textfile", With: "dry-run", Why: "a dry run writes no metrics"},
			{
				Flags: strings.Join(jobs.KeysForFiles(), " ") + " iexclude-file exclude-larger-than read-concurrency",
				With:  "stdin stdin-name from-command stdin-from-command", Why: "a stream is stored as it is",
			},
		},
		"bucket forget":       {{Flags: "reason compact", With: "erase", Without: "older-than state drop-locked now", Why: "--erase alone only copies live data"}},
		"config change":       {{Flags: "scheduler user", Without: "schedule", Why: "only --schedule changes a timer"}},
		"diff":                {{Flags: "metadata", With: "bucket", Why: "it is only for snapshots"}},
		"drill":               {{Flags: "wait-for-network", With: "offsite", Why: "--offsite asks no node"}},
		"dump":                {{Flags: "overwrite", Without: "target", Why: "it is only for --target"}},
		"export car":          output,
		"get":                 output,
		"find":                listing,
		"guardian assist":     {{Flags: "key", With: "words", Why: "the key was chosen when the line was made"}},
		"guardian invite":     {{Flags: "again", With: "withdraw", Why: "--withdraw makes no invitation"}},
		"guardian share show": {{Flags: "language", Without: "page", Why: "it is only for --page"}},
		"history": {
			{Flags: "metadata overwrite-in-use verify", With: "bucket", Why: "it is only for snapshots"},
			{Flags: "overwrite-in-use verify", Without: "restore", Why: "it is only for --restore"},
		},
		"ls":             slices.Concat([]cli.NoEffect{{Flags: "long human-readable", With: "ncdu", Why: "--ncdu has a format of its own"}}, listing),
		"network invite": {{Flags: "merchant quota expires listen router", With: "withdraw", Why: "--withdraw makes no invitation"}},
		"node allow":     {{Flags: "quota until", Without: cli.Arguments + " grant remove", Why: "without a VAULT, the command only lists"}},
		"node drain": {
			{Flags: "cancel", With: "verify", Without: "down-to", Why: "--verify only reads a receipt"},
			{Flags: "no-wait", With: "cancel verify dry-run", Why: "no drain is started"},
		},
		"node leave": {{Flags: "notice", With: "cancel", Why: "--cancel ends the notice"}},
		"node request": {{
			Flags: "zone listen announce router relay build-shards bootstrap admin", Without: "capacity network",
			Why: "an existing node keeps the settings in its node.toml",
		}},
		"offsite keep": {
			{Flags: mailServer, With: "webhook exec", Without: "mail", Why: "it is only for --mail"},
			{Flags: robot, With: "mail exec", Without: "webhook", Why: "it is only for --webhook"},
		},
		"offsite run": {{Flags: "verify read-all", With: "other-branch=show", Why: "--other-branch show only lists backups"}},
		"recover": {
			{Flags: restoring, With: "list copy-to", Without: "target", Why: "nothing is restored without --target"},
			{Flags: "exclude overwrite-in-use use-snapshot verify", Without: "target", Why: "nothing is restored without --target"},
			{Flags: "no-room-check", Without: "target copy-to", Why: "nothing is restored without --target"},
			{Flags: restoring, With: "objects", Why: "it is not for --objects"},
			{Flags: "limit-upload limit-download", With: "offline", Why: "--offline uses no network"},
			{Flags: "partial report", With: "dry-run", Why: "a dry run restores nothing"},
		},
		"restore": {
			{Flags: "nothing-excluded", Without: "delete", Why: "it is only for --delete"},
			{Flags: "sparse partial", With: "dry-run", Why: "a dry run writes no file"},
		},
		"run": {
			{Flags: "wait-for-network", With: "dry-run", Why: "a dry run does not wait"},
			{Flags: "wait-for-network allow-empty", With: "finish", Why: "--finish makes no backup"},
			{Flags: "wait-for-network allow-empty retry-lock limit-upload limit-download", With: "follow", Why: "--follow takes its settings from the file"},
		},
		"s3 pair export":     {{Flags: "device", Without: "phrase-file", Why: "only --phrase-file enrols a device"}},
		"s3 service install": s3Gateway,
		"schedule install":   {{Flags: "user wait-for-network", With: "scheduler=none", Why: "--scheduler none installs no timer"}},
		"serve s3":           exceptInUnits(s3Gateway, "no-first-key"),
		"setup": {
			{Flags: "no-room-check", Without: "from-offsite move", Why: "it is only for --from-offsite and --move"},
			{Flags: "log-ping", With: "yes", Without: "continuous log-key-file", Why: "it is only for --continuous"},
			{Flags: "user wait-for-network", With: "no-schedule", Why: "--no-schedule installs no timer"},
			// These are saved beside any route, and they complete the routes of a lost machine.
			{Flags: mailServer, With: "yes no-notify", Without: "mail webhook exec resume", Why: "it is only for --mail"},
			{Flags: robot, With: "yes no-notify", Without: "mail webhook exec resume", Why: "it is only for --webhook"},
		},
		"snapshots": {
			{Flags: "last", With: "latest", Why: "--latest gives the number"},
			{Flags: "compact", With: "json", Why: "JSON always has the paths"},
		},
		"stats":      {{Flags: "depth top", With: "mode", Why: "only --mode overview shows growth"}},
		"store stop": {{Flags: "user", Without: "remove-service", Why: "it is only for --remove-service"}},
		"tag": {
			{Flags: "all dry-run", With: "log", Why: "--log only lists changes"},
			{Flags: "all", With: cli.Arguments + " device host path tag", Why: "only the chosen snapshots change"},
		},
		"vault create": {
			{Flags: "expiry-newer", Without: "expiry-after", Why: "only --expiry-after turns automatic expiry on"},
			{Flags: "language", With: "no-paper", Why: "--no-paper writes no page"},
		},
		"vault join": {
			{Flags: "rights", With: "request invite", Why: "the vault's owner chooses the rights"},
			{Flags: "device", With: "invite", Why: "the request has named the device"},
		},
		"vault paper":   {{Flags: "pointer language", With: "noted printed", Why: "no page is written"}},
		"watch":         slices.Concat(exceptInUnits(watching, "wait-for-network"), []cli.NoEffect{{Flags: "every", With: "once", Why: "--once makes one check"}}),
		"watch install": watching,
		"watch test":    watching,
	}
}
