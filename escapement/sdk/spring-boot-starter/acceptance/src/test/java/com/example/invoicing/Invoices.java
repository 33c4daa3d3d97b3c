package com.example.invoicing;

import org.springframework.data.jpa.repository.JpaRepository;

interface Invoices extends JpaRepository<Invoice, Long> {
  long countByCustomer(long customer);
}
