// Package guardians adds and replaces the guardians of a vault: who must be invited, what the new set is, and whether
// enough guardians are left to approve it. It asks and prints nothing, and shortens no wait.
// It stands on app/invite for invitations, and on vault/charters for the change.
package guardians
