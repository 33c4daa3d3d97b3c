package io.escapement.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.openqa.selenium.remote.service.DriverCommandExecutor;

/** A headless Chromium, driven by Selenium through the installed chromedriver. */
public final class Browser implements AutoCloseable {

  private final RemoteWebDriver driver;

  private Browser(RemoteWebDriver driver) {
    this.driver = driver;
  }

  /** Without chromedriver the test is skipped; with {@code CI=true} it fails. */
  public static Browser start(boolean dark) {
    Optional<File> chromedriver =
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .map(directory -> new File(directory, "chromedriver"))
            .filter(File::canExecute)
            .findFirst();
    String missing = "chromedriver is missing; install the package chromium-driver";
    assumeTrue(chromedriver.isPresent() || Boolean.parseBoolean(System.getenv("CI")), missing);
    assertThat(chromedriver).withFailMessage(missing).isPresent();
    ChromeDriverService service =
        new ChromeDriverService.Builder().usingDriverExecutable(chromedriver.orElseThrow()).build();
    ChromeOptions options =
        new ChromeOptions()
            .addArguments("--headless=new", "--no-sandbox", "--disable-dev-shm-usage")
            .addArguments("--lang=en-GB", dark ? "--force-dark-mode" : "--light");
    // The class ChromeDriver needs Selenium Manager, which the POM excludes.
    return new Browser(new RemoteWebDriver(new DriverCommandExecutor(service), options));
  }

  public Browser open(String address) {
    driver.get(address);
    return this;
  }

  String title() {
    return driver.getTitle();
  }

  /** The page's script replaces elements, so one that was just found may be stale. */
  public String text(String selector) {
    return await()
        .pollDelay(Duration.ZERO)
        .ignoreException(StaleElementReferenceException.class)
        .until(() -> find(selector).getText(), text -> true);
  }

  public Browser click(String selector) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreException(StaleElementReferenceException.class)
        .until(
            () -> {
              find(selector).click();
              return true;
            });
    return this;
  }

  /**
   * Clicks a link or a form's button, and waits for the next page: the driver may return before it
   * loads.
   */
  public Browser submit(String selector) {
    // Unlike main, the body is not replaced when the page refreshes itself.
    WebElement before = find("body");
    click(selector);
    await().ignoreException(NoSuchElementException.class).until(() -> !find("body").equals(before));
    await().until(() -> "complete".equals(run("return document.readyState")));
    return this;
  }

  public Browser type(String selector, CharSequence... keys) {
    // A page does not refresh itself while a field has the focus.
    run("document.querySelector(`" + selector + "`).focus()");
    find(selector).sendKeys(keys);
    return this;
  }

  public Object run(String script) {
    return driver.executeScript(script);
  }

  void resize(int width, int height) {
    driver.manage().window().setSize(new Dimension(width, height));
  }

  void screenshot(Path file) throws IOException {
    Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
  }

  private WebElement find(String selector) {
    return driver.findElement(By.cssSelector(selector));
  }

  @Override
  public void close() {
    driver.quit();
  }
}
