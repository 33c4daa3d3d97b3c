@import io.escapement.console.view.Display
@import io.escapement.console.view.Rows
@param Rows.Limit limit = null
<label>Concurrency <input name="concurrency" type="number" min="1" value="${limit == null ? null : limit.concurrency()}"></label>
<label>Rate <input name="rate" type="number" min="1" value="${limit == null ? null : limit.rate()}"></label>
<label>Per <input name="per" placeholder="1 second" value="${limit == null ? null : Display.interval(limit.per())}"></label>
<label>Burst <input name="burst" type="number" min="1" value="${limit == null ? null : limit.burst()}"></label>
<label>Reason <input name="reason" maxlength="1000"></label>
