// Package bench holds the benchmark workloads: TPC-C, YCSB, sysbench and a social graph. Each is
// checked by the consistency conditions of its tables or by its history. Packages tpcc, ycsb
// and sysbench generate the statements.
//
// Package workloads describes the fault model.
package bench
