-- Due tomorrow, so that it can be quarantined before it is claimed.
select count(*)
from escapement.submit(?, ?, ?, ?, convert_to(repeat('x', ?), 'UTF8'), ?, now() + interval '1 day')
