// Package overview gathers what the owner's page shows of a vault into plain values, and keeps the last ones
// in the cache. It decides nothing and words nothing: verdicts and alarms are those of the packages under vault.
// None of its sessions takes a lock that another command waits for.
package overview
