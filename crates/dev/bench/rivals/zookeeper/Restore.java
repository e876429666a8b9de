// Benchmarks how fast real ZooKeeper restores a tree from a snapshot and from a log. The tree and the output format
// match `quorarium-bench measure zookeeper`. The files are on the host's disk, in the page cache.

import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.txn.CreateTxn;
import org.apache.zookeeper.txn.TxnHeader;

public final class Restore {
    private static final int NODES = 200_000;
    private static final int PARENTS = 200;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    public static void main(String[] words) throws Exception {
        String filter = "";
        double budgetMs = 60;
        for (int at = 0; at + 1 < words.length; at++) {
            if (words[at].equals("--filter")) filter = words[at + 1];
            if (words[at].equals("--budget-ms")) budgetMs = Double.parseDouble(words[at + 1]);
        }
        for (String source : new String[] {"snapshot", "log"}) {
            String name = "restore/" + source;
            if (!name.contains(filter) && !filter.startsWith(name)) continue;
            File folder = Files.createTempDirectory("quorarium-bench").toFile();
            try {
                write(folder, source.equals("log"));
                measure(name, folder, budgetMs);
            } finally {
                delete(folder.toPath());
            }
        }
        System.exit(0);
    }

    /** Returns the path of a numbered node. The first PARENTS nodes each have a thousand children. */
    private static String path(int number) {
        return number < PARENTS ? "/p" + number : "/p" + number % PARENTS + "/node-" + number;
    }

    private static void write(File folder, boolean isLog) throws Exception {
        FileTxnSnapLog files = new FileTxnSnapLog(folder, folder);
        DataTree tree = new DataTree();
        if (isLog) files.save(tree, new ConcurrentHashMap<>(), true);
        for (int number = 0; number < NODES; number++) {
            TxnHeader header = new TxnHeader(1, number, number + 1, 1_700_000_000_000L, ZooDefs.OpCode.create);
            CreateTxn txn = new CreateTxn(path(number), new byte[100], ZooDefs.Ids.OPEN_ACL_UNSAFE, false, -1);
            if (isLog) files.append(new Request(1, number, ZooDefs.OpCode.create, header, txn, number + 1));
            else tree.processTxn(header, txn);
        }
        if (isLog) files.commit();
        else files.save(tree, new ConcurrentHashMap<>(), true);
        files.close();
    }

    private static DataTree restore(File folder) throws Exception {
        DataTree tree = new DataTree();
        FileTxnSnapLog files = new FileTxnSnapLog(folder, folder);
        files.restore(tree, new ConcurrentHashMap<>(), (header, txn, digest) -> { });
        files.close();
        if (tree.getNodeCount() < NODES) throw new IllegalStateException("not all nodes: " + tree.getNodeCount());
        return tree;
    }

    private static void measure(String name, File folder, double budgetMs) throws Exception {
        restore(folder);
        List<Double> times = new ArrayList<>();
        for (double spent = 0; times.size() < 3 || spent < budgetMs * 1e6;) {
            long begin = THREADS.getCurrentThreadCpuTime();
            restore(folder);
            double time = THREADS.getCurrentThreadCpuTime() - begin;
            times.add(time);
            spent += time;
        }
        Collections.sort(times);
        long before = used();
        DataTree tree = restore(folder);
        double bytes = (double) (used() - before) / tree.getNodeCount() - 100;
        double median = times.get(times.size() / 2) / NODES;
        System.out.printf("%s\t%s\t%s\t0\t%d\t%s%n", name, median, times.get(0) / NODES, (long) NODES * times.size(), bytes);
    }

    private static long used() {
        for (int at = 0; at < 3; at++) System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static void delete(Path folder) throws Exception {
        try (var paths = Files.walk(folder)) {
            for (Path path : (Iterable<Path>) paths.sorted(Comparator.reverseOrder())::iterator) Files.delete(path);
        }
    }
}
