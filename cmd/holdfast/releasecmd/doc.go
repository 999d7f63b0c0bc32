// Package releasecmd has the commands that delete snapshots or keep them: forget, release, trash, hold, tag and incident.
package releasecmd
