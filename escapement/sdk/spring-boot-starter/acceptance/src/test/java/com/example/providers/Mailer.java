package com.example.providers;

import io.escapement.api.SendResult;
import io.escapement.spring.ChannelContract;
import io.escapement.spring.OnSend;
import io.escapement.tasks.TaskKind;
import jakarta.mail.SendFailedException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.mail.MailAuthenticationException;
import org.springframework.mail.MailParseException;
import org.springframework.mail.MailSendException;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.stereotype.Component;

@Component
public record Mailer(JavaMailSender sender) {

  @TaskKind(value = "mail.send", channel = "mail")
  public record Mail(String to, String subject, String text) {}

  @OnSend(contract = ChannelContract.OPAQUE)
  SendResult send(Mail mail) {
    SimpleMailMessage message = new SimpleMailMessage();
    message.setFrom("shop@example.com");
    message.setTo(mail.to());
    message.setSubject(mail.subject());
    message.setText(mail.text());
    try {
      sender.send(message);
      return new SendResult.Accepted(null);
    } catch (MailParseException e) {
      return new SendResult.Rejected(e.getMostSpecificCause().toString());
    } catch (MailAuthenticationException e) {
      return new SendResult.Unauthorized(e.getMessage(), true, null);
    } catch (MailSendException e) {
      for (Exception failure : e.getMessageExceptions()) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        String reply = cause instanceof SendFailedException ? cause.getMessage() : "";
        boolean notConnected = failure.equals(e.getCause());
        if (notConnected || reply.startsWith("4")) {
          return new SendResult.Refused(cause.toString(), null); // not sent, try later
        } else if (reply.startsWith("5")) {
          return new SendResult.Rejected(reply);
        }
      }
      throw e; // it may have been sent, so the task is parked
    }
  }
}
