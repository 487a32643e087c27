package io.tidemark.spring;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.convert.converter.Converter;
import org.springframework.validation.Validator;

/** Beans with each kind of property, created in each way that Spring Boot can bind. */
@Configuration
@EnableConfigurationProperties(RefreshedBeans.Worker.class)
class RefreshedBeans {
  record Login(String user, String token) {}

  record Code(int length) {}

  static class Pool {
    int size;
    String label = "none";

    int getSize() {
      return size;
    }

    void setSize(int size) {
      this.size = size;
    }

    String getLabel() {
      return label;
    }

    void setLabel(String label) {
      this.label = label;
    }

    @Override
    public String toString() {
      return size + "/" + label;
    }
  }

  @ConfigurationProperties("w")
  static class Worker implements InitializingBean {
    @Value("${absent:injected}")
    String userName = "";

    String id = UUID.randomUUID().toString();
    Boolean active = false;
    String secret = "none";

    @Name("default")
    int fallback;

    Pool pool = new Pool();
    final Pool fixed = new Pool();
    @Nullable Pool spare;
    @Nullable Login login;
    Code code = new Code(0);
    final List<String> hosts = new ArrayList<>(List.of("local"));
    List<Pool> shards = List.of();
    Set<Integer> ports = Set.of();
    final Map<String, String> tags = new TreeMap<>(Map.of("k", "v"));
    Map<TimeUnit, Pool> pools = Map.of();
    Map<String, Object> tree = Map.of();
    String zone = "";
    boolean sealed;
    @Nullable Map<String, String> headers;

    String getUserName() {
      return userName;
    }

    void setUserName(String userName) {
      this.userName = userName;
    }

    String getId() {
      return id;
    }

    void setId(String id) {
      this.id = id;
    }

    void setActive(Boolean active) {
      this.active = active;
    }

    void setSecret(String secret) {
      this.secret = secret;
    }

    int getFallback() {
      return fallback;
    }

    void setFallback(int fallback) {
      this.fallback = fallback;
    }

    Pool getPool() {
      return pool;
    }

    void setPool(Pool pool) {
      this.pool = pool;
    }

    Pool getFixed() {
      return fixed;
    }

    @Nullable Pool getSpare() {
      return spare;
    }

    void setSpare(@Nullable Pool spare) {
      this.spare = spare;
    }

    @Nullable Login getLogin() {
      return login;
    }

    void setLogin(@Nullable Login login) {
      this.login = login;
    }

    Code getCode() {
      return code;
    }

    void setCode(Code code) {
      this.code = code;
    }

    List<String> getHosts() {
      return hosts;
    }

    List<Pool> getShards() {
      return shards;
    }

    void setShards(List<Pool> shards) {
      this.shards = shards;
    }

    Set<Integer> getPorts() {
      return ports;
    }

    void setPorts(Set<Integer> ports) {
      this.ports = ports;
    }

    Map<String, String> getTags() {
      return tags;
    }

    Map<TimeUnit, Pool> getPools() {
      return pools;
    }

    void setPools(Map<TimeUnit, Pool> pools) {
      this.pools = pools;
    }

    Map<String, Object> getTree() {
      return tree;
    }

    void setTree(Map<String, Object> tree) {
      this.tree = tree;
    }

    Boolean isActive() {
      return active;
    }

    @Nullable Map<String, String> getHeaders() {
      return headers;
    }

    void setHeaders(Map<String, String> values) {
      headers = new LinkedHashMap<>(values);
      headers.replaceAll((name, value) -> "<" + value + ">");
    }

    void setZone(String zone) {
      if (sealed) {
        throw new IllegalStateException("sealed");
      }
      this.zone = zone;
    }

    @Override
    public void afterPropertiesSet() {
      if (pool.size == 0) {
        pool.size = 8;
      }
    }
  }

  static class LabeledPool extends Pool {
    LabeledPool(String label) {
      this.label = label;
    }
  }

  @Bean
  @ConfigurationProperties("made")
  Pool made(Worker worker, @Value("${absent:-label}") String suffix) {
    return new LabeledPool(worker.secret + suffix);
  }

  @Bean
  @ConfigurationProperties(prefix = "lenient", ignoreInvalidFields = true)
  Pool lenient() {
    return new Pool();
  }

  @Bean
  @ConfigurationProperties(prefix = "strict", ignoreUnknownFields = false)
  Pool strict() {
    return new Pool();
  }

  @Bean
  @ConfigurationProperties("proxied")
  Pool proxied() {
    return new Pool();
  }

  @Bean
  @ConfigurationProperties("map")
  Properties map() {
    return new Properties();
  }

  @Bean
  static BeanPostProcessor proxyCreator() {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        return name.equals("proxied") ? new ProxyFactory(bean).getProxy() : bean;
      }
    };
  }

  @Bean
  @ConfigurationPropertiesBinding
  static Converter<String, Code> codeConverter() {
    return text -> new Code(text.length());
  }

  @Bean
  static ConfigurationPropertiesBindHandlerAdvisor secretAdvisor() {
    return parent ->
        new AbstractBindHandler(parent) {
          @Override
          public Object onSuccess(
              ConfigurationPropertyName name,
              Bindable<?> target,
              BindContext context,
              Object result) {
            Object value = super.onSuccess(name, target, context, result);
            return name.toString().equals("w.secret") ? "<" + value + ">" : value;
          }
        };
  }

  @Bean
  static Validator configurationPropertiesValidator() {
    return Validator.forInstanceOf(
        Pool.class,
        (pool, errors) -> {
          if (pool.size < 0) {
            errors.reject("negative");
          }
        });
  }
}
