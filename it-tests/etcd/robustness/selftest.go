package main

import (
	"fmt"
	"strings"

	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

// corruptions has, for each validator, a change that it must reject. Each returns false if the report has no place for it.
var corruptions = map[string]func(report.ClientReport) bool{
	"watch":         dropEvents,
	"linearization": corruptRead(func(requested, _ int64) bool { return requested == 0 }),
	"serializable":  corruptRead(func(requested, current int64) bool { return requested != 0 && requested < current }),
}

// requireRejections shows that the way in which this program prepares a history disables no validator.
func requireRejections(load traffic.Traffic) error {
	for validator, corrupt := range corruptions {
		h, err := loadHistory()
		if err != nil {
			return err
		}
		for _, r := range h.reports {
			if corrupt(r) {
				break
			}
		}
		if err = h.validate(zap.NewNop(), load); err == nil || !strings.HasPrefix(err.Error(), validator) {
			return fmt.Errorf("the %s validator did not reject a corrupted history: %v", validator, err)
		}
	}
	return nil
}

func dropEvents(r report.ClientReport) bool {
	for _, watch := range r.Watch {
		responses := watch.Responses
		for i := 1; i+1 < len(responses); i++ {
			if len(responses[i-1].Events) > 0 && len(responses[i].Events) > 0 && len(responses[i+1].Events) > 0 {
				responses[i].Events = nil
				return true
			}
		}
	}
	return false
}

func corruptRead(matches func(requestedRevision, currentRevision int64) bool) func(report.ClientReport) bool {
	return func(r report.ClientReport) bool {
		for _, op := range r.KeyValue {
			request, response := op.Input.(model.EtcdRequest), op.Output.(model.MaybeEtcdResponse)
			if response.Range != nil && len(response.Range.KVs) > 0 && matches(request.Range.Revision, response.Revision) {
				response.Range.KVs[0].ModRevision--
				return true
			}
		}
		return false
	}
}
