package root

import (
	"slices"
	"strings"

	"holdfast/internal/prose"
)

// topic is a page of the help about a subject that several commands share.
type topic struct {
	names  []string // the first is listed
	about  string
	wishes []wish
}

// wish is something that people want, and the command line for it.
type wish struct{ what, command string }

var topics = []topic{
	{
		names: []string{"alarms", "alarm", "alerts", "mail", "notifications"},
		about: "An alarm tells you of a failed or missed backup, a sudden loss or a request to delete. It goes by mail, to a webhook or to a command.",
		wishes: []wish{
			{"get mail when a backup fails", "holdfast config change JOB --mail anna@example.org --smtp mail.example.org:587"},
			{"send alarms to a chat", "holdfast config change JOB --webhook URL"},
			{"send a test message", "holdfast watch test"},
			{"be told from another machine, even if this one is dead", "holdfast watch install --mail anna@example.org --smtp mail.example.org:587"},
			{"get the alarms of your node", "holdfast node mail me@example.org --smtp mail.example.org:587"},
			{"end the alarm about a loss that you intended", "holdfast loss accept SNAP"},
		},
	},
	{
		names: []string{"kit", "words", "phrase", "stolen"},
		about: "The recovery kit is a page with 24 secret words. It opens the vault on any machine, and holdfast keeps no other copy. Print it, and keep it in another building.",
		wishes: []wish{
			{"print the kit again, with today's addresses", "holdfast vault paper --phrase-file KIT"},
			{"remove its files from this machine, once it is printed", "holdfast vault paper --printed"},
			{"get your data back on an empty machine", "holdfast recover --phrase-file KIT --target DIR"},
			{"add a second machine", "holdfast vault join --phrase-file KIT"},
			{"lock out a stolen machine", "holdfast vault device revoke DEVICE --phrase-file KIT"},
			{"get a new kit, if the words are lost or stolen", "holdfast vault move"},
		},
	},
	{
		names: []string{"restoring", "deleted"},
		about: "A restore writes the files of a snapshot into a folder. It asks before it replaces a file that you have changed.",
		wishes: []wish{
			{"restore the newest backup", "holdfast restore latest --target DIR"},
			{"restore one file or folder", "holdfast restore latest:/srv/shop/orders.sql --target DIR"},
			{"restore what was there at some time", "holdfast restore --at 2026-12-10 --target DIR"},
			{"find a file by its name", "holdfast find orders.sql"},
			{"list the files that were deleted", "holdfast find --deleted /srv/shop"},
			{"see the versions of a file", "holdfast history /srv/shop/orders.sql"},
			{"bring back a deleted snapshot", "holdfast trash undo SNAP"},
			{"bring back the objects of a bucket", "holdfast bucket rewind BUCKET --to 2026-12-10"},
			{"recover after the loss of this machine", "holdfast recover --phrase-file KIT --target DIR"},
			{"test that restoring works", "holdfast drill"},
		},
	},
	{
		names: []string{"space", "capacity", "disk", "disks"},
		about: "Data takes space for as long as any snapshot has it. A deletion waits, and then goes to the trash, before its space is free.",
		wishes: []wish{
			{"see how much space is left", "holdfast status"},
			{"see what takes the space", "holdfast stats"},
			{"delete old snapshots", "holdfast forget --keep-daily 14 --keep-monthly 12"},
			{"leave a file out of future backups", "holdfast config change JOB --add-exclude PATTERN"},
			{"take a large file out of all snapshots", "holdfast rewrite --exclude PATTERN"},
			{"free what deleted snapshots still take", "holdfast compact --apply"},
			{"empty the trash of your own disks now", "holdfast store free --phrase-file KIT"},
			{"add a disk to your own", "holdfast store add DIR"},
			{"replace a dead disk of your own", "holdfast store replace OLD NEW --phrase-file KIT"},
			{"add a disk to your node", "holdfast node volume add PATH --size 4TB"},
		},
	},
	{
		names: []string{"services", "service", "timers", "pause"},
		about: "Timers and services are installed in systemd, launchd, the Task Scheduler or cron. They go on after a reboot.",
		wishes: []wish{
			{"see this machine's timers, and when they have run", "holdfast schedule list"},
			{"run the backup jobs at their times", "holdfast schedule install"},
			{"pause the scheduled backups, until you install them again", "holdfast schedule remove --all"},
			{"test restores regularly", "holdfast drill install"},
			{"run a node in the background", "holdfast node service install"},
			{"run the S3 endpoint in the background", "holdfast s3 service install"},
			{"run the IPFS endpoint in the background", "holdfast ipfs service install"},
			{"announce that your node will be down", "holdfast node pause --until 2026-12-10"},
		},
	},
	{
		names: []string{"uninstalling", "uninstall"},
		about: "First make sure that you have the recovery kit. Run the lines that apply, in this order, and then delete the program. Your backups stay.",
		wishes: []wish{
			{"end the scheduled backups", "holdfast schedule remove --all"},
			{"end a vault's weekly test of restoring", "holdfast drill remove"},
			{"stop watching a vault", "holdfast watch remove"},
			{"remove the S3 endpoint's service", "holdfast s3 service remove"},
			{"remove the IPFS endpoint's service", "holdfast ipfs service remove"},
			{"stop keeping a friend's copy, once you have told your friend", "holdfast offsite keep --stop"},
			{"hand over what your node keeps for others", "holdfast node leave"},
			{"remove the node's service, once it has left", "holdfast node service remove"},
			{"stop the store on your own disks", "holdfast store stop --remove-service"},
		},
	},
}

func topicNamed(name string) (topic, bool) {
	i := slices.IndexFunc(topics, func(t topic) bool { return slices.Contains(t.names, name) })
	if i < 0 {
		return topic{}, false
	}
	return topics[i], true
}

func topicNames() (names []string) {
	for _, t := range topics {
		names = append(names, t.names[0])
	}
	return names
}

func topicsLine() string {
	return "holdfast help TOPIC explains " + strings.Join(topicNames(), ", ") + "."
}

// lines fits a topic to a width. Commands stay whole, to be copied.
func (t topic) lines(width int) []string {
	lines := strings.Split(prose.Wrap(t.about, width), "\n")
	for _, w := range t.wishes {
		lines = append(lines, "", "To "+w.what+":", "  "+w.command)
	}
	return lines
}
