package upgradecheck

import (
	"errors"
	"strings"
	"testing"

	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/schema"
)

func TestChecksOfCatalogRecords(t *testing.T) {
	const fence, step = 10, 11
	const role, compactRole, otherRole = `{"Name":"a"}`, "\x02\x01\x01a\x00", "\x02\x01\x01b\x00"
	at := func(event uint64, value string) always.Version {
		return always.Version{Key: schema.RecordSpans()[1].Key, Event: event, Timestamp: hlc.Timestamp{Wall: int64(event)}, Value: []byte(value)}
	}
	tied := at(step, otherRole)
	tied.Writer[0] = 1
	strict := &cluster.OldBuild{CheckRecord: func(_, _ []byte) error { return errors.New("unknown field") }}
	for _, c := range []struct {
		old     *cluster.OldBuild
		history []always.Version
		want    string
	}{
		{nil, []always.Version{at(1, role), at(step, compactRole), at(12, otherRole)}, "1 record migrated"},
		{nil, []always.Version{at(1, role), at(step, otherRole)}, "the migration has changed"},
		{nil, []always.Version{at(1, role), tied}, "0 records migrated"},
		{nil, []always.Version{at(1, role)}, "form of version 1 after the finalization"},
		{nil, []always.Version{at(1, compactRole)}, "the old build cannot read"},
		{strict, []always.Version{at(1, role), at(step, compactRole)}, "the old build cannot read"},
		{nil, []always.Version{at(1, `{"Renamed":1}`), at(12, compactRole)}, "the new build cannot read"},
	} {
		check := upgradeCheck{cfg: &cluster.Upgrade{Old: c.old}, steps: []commitID{{at: hlc.Timestamp{Wall: step}}}, UpgradeLog: cluster.UpgradeLog{Upgrades: 1, FencedIn: fence, FinalizedIn: 20}}
		if check.checkRecord(c.history); !strings.Contains(check.verdict().Summary, c.want) {
			t.Errorf("got %q, want %q", check.verdict().Summary, c.want)
		}
	}
}
