-- Internal functions of earlier versions. They go last, after every caller has been replaced.
drop function if exists escapement.admit_mixed, escapement.request_fault, escapement.defer_late;
