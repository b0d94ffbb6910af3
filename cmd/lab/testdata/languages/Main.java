import java.io.*;
import java.nio.channels.FileChannel;
import java.nio.file.*;
import java.util.regex.*;

/** A node for the workload unique-ids. An id has the number of the node's start, which is the length of a file. */
public class Main {
    static String field(String line, String name) {
        Matcher m = Pattern.compile("\"" + name + "\":\"?([^\",}]*)").matcher(line);
        return m.find() ? m.group(1) : "";
    }

    public static void main(String[] args) throws IOException {
        try (FileOutputStream starts = new FileOutputStream("starts", true); FileChannel dir = FileChannel.open(Path.of("."))) {
            starts.write('.');
            starts.getFD().sync();
            dir.force(true);
        }
        long start = Files.size(Path.of("starts")), count = 0;
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            String node = field(line, "dest"), type = field(line, "type");
            String id = type.equals("generate") ? ",\"id\":\"" + node + "-" + start + "-" + ++count + "\"" : "";
            System.out.println("{\"src\":\"" + node + "\",\"dest\":\"" + field(line, "src") + "\",\"body\":{\"type\":\""
                + type + "_ok\",\"in_reply_to\":" + field(line, "msg_id") + id + "}}");
        }
    }
}
