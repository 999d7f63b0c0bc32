// Package situation chooses the remedies for a vault's trouble with disks, copies, room and quorum. The terminal, the
// web page and the alarms only word them. It asks no node, contacts no copy, and changes nothing. It stands on the step
// that a status derives from the holdings, on the folders of this machine's store, and on the copies that are known here.
package situation
