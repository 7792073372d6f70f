package cluster

import "simulacrum/sim/env"

// Layer is a part of the database, with the classes of work that it charges.
type Layer struct {
	Name    string
	Classes []env.Class
}

// Layers returns the layers, from the bottom up. Each class of work belongs to one of them.
func Layers() []Layer {
	return []Layer{
		{"storage", []env.Class{env.ClassKey, env.ClassByte, env.ClassDiskRead, env.ClassSync}},
		{"raft", []env.Class{env.ClassRaft}},
		{"network", []env.Class{env.ClassMessage, env.ClassSocket, env.ClassSwitch}},
		{"transactions", []env.Class{env.ClassRequest, env.ClassBatch}},
		{"sql", []env.Class{env.ClassStatement, env.ClassParse, env.ClassPlan, env.ClassRow, env.ClassWire}},
	}
}
