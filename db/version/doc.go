// Package version lists the cluster versions, and has the gate behind which new formats wait.
//
// A build supports the versions from Oldest to Newest, and a cluster has one active version. Readers
// accept every form that their build knows. Writers use a form only if its version is active:
//
//	1 --all nodes run the new build--> 1-fence --migration--> 2
//	any node may go back               older builds refuse the stores, and cannot join
//
// Fault model: nodes activate a version at different moments, and may crash in between. So a node may
// receive a new form before its own gate opens, and old forms remain in Raft logs and in earlier
// versions of keys. CONTRIBUTING.md describes how to change a format.
package version
