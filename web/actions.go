package web

import "slices"

// actions lists all that an owner can do through a form.
func actions() []action {
	return slices.Concat(jobActions(), bucketActions(), []action{
		{Name: "alone", Template: "alone", Form: aloneForm, Preview: previewAlone, Do: startAlone},
		{Name: "printed", Tab: "overview", Form: printedForm, Do: removeKit},
		{Name: "offsite", Tab: "overview", Form: offsiteForm, Do: addOffsite},
		{Name: "heal", Tab: "overview", Do: runs("healed", "offsite", "run")},
		{Name: "offsite-run", Tab: "overview", Do: runs("offsite_updated", "offsite", "run")},
		{Name: "offsite-verify", Tab: "overview", Do: verifyOffsite("--verify")},
		{Name: "offsite-read", Tab: "overview", Do: verifyOffsite("--read-all")},
		{Name: "undelete", Tab: "snapshots", Form: undeleteForm, Do: undelete},
		{Name: "unplug", Do: stopStore},
		{Name: "keep-copy", Template: "friend", Form: friendForm, Preview: previewFriendsCopy, Do: keepFriendsCopy},
		{Name: "keep-line", Template: "friend", Form: newLineForm, Do: makeNewLine},
		{Name: "create", Form: createForm, Do: createNetwork},
		{Name: "invite", Form: inviteForm, Do: inviteShop},
		{Name: "admit", Form: admitForm, Do: admitServer},
		{Name: "unadmit", Form: unadmitForm, Do: unadmitServer},
		{Name: "host-name", Form: hostNameForm, Do: setHostName},
		{Name: "address", Form: addressForm, Do: showAddress},
		{Name: "mend", Form: mendForm, Do: mendAddress},
		{Name: "leave", Form: leaveForm, Do: beginLeaving},
		{Name: "stay", Form: needsNode, Do: nodeCommand("stay_done", "leave", "--cancel")},
		{Name: "go-without", Form: withoutForm, Do: goWithout},
		{Name: "stop", Form: needsNode, Do: nodeCommand("stop_done", "service", "remove")},

		{Name: "add-guardian", Tab: "people", Form: addGuardianForm, Do: inviteGuardian},
		{Name: "replace-guardian", Tab: "people", Form: replaceGuardianForm, Do: inviteGuardian},
		{Name: "appoint", Tab: "people", Kit: true, Form: appointForm, Preview: previewAppointment, Do: appoint},
		{Name: "revoke", Tab: "people", Kit: true, Form: revokeForm, Preview: previewRevocation, Do: revoke},
		{Name: "follow", Tab: "overview", Preview: previewFollowing, Do: followNetwork},
		{Name: "renew", Tab: "overview", Kit: true, Preview: previewRenewal, Do: renewVotes},
		{Name: "resume", Tab: "jobs", Template: "todo", Kit: true, Form: resumeForm, Preview: previewResumption, Do: resumeBackups},
		{Name: "move", Tab: "people", Template: "todo", Form: moveForm, Preview: previewMove, Do: moveVault},

		{Name: "finish", Tab: "deletions", Template: "request", Kit: true, Form: requestForm, Do: finishChange},
		{Name: "veto", Tab: "deletions", Template: "request", Kit: true, Form: vetoForm, Do: vetoRequest},
		{Name: "undo", Tab: "deletions", Template: "request", Form: requestForm, Do: undoDeletion},
		{Name: "acknowledge", Tab: "deletions", Preview: previewNews, Do: acknowledgeNews},
		{Name: "seen", Tab: "overview", Preview: previewNews, Do: acknowledgeNews},
		{Name: "set-back", Tab: "snapshots", Form: setBackForm, Do: setBack},
		{Name: "accept-loss", Tab: "overview", Form: lossForm, Do: acceptLoss},
	})
}
