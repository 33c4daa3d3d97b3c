-- Internal functions of earlier versions. They go last, after every caller has been replaced.
drop function if exists escapement.admit_mixed, escapement.request_fault, escapement.defer_late,
  escapement.cancel_replaced, escapement.copy_id_of, escapement.conflict_reason, escapement.task_line;
